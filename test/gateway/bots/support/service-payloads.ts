/** One payload of each service, for tests and for the pictures of the documentation. */
const home = 'https://git.example/acme/shop';

export const servicePayloads = {
  slack: {
    channel: '#ops',
    username: 'ci',
    text: 'Build *2041* of <https://ci.example/2041|shop> passed :tada:',
    attachments: [
      { color: 'good', title: 'All 312 tests', fields: [{ title: 'Took', value: '4 min', short: true }] },
    ],
  },
  discord: {
    content: 'Nightly backup',
    embeds: [
      {
        color: 0xffa500,
        title: 'Disk is 85 % full',
        url: 'https://nas.example/',
        fields: [{ name: 'Free', value: '310 GB' }],
      },
    ],
  },
  github: {
    ref: 'refs/heads/main',
    compare: `${home}/compare`,
    repository: { full_name: 'acme/shop', html_url: home },
    sender: { login: 'ann' },
    commits: [
      { id: '4f2a9c1e77', url: `${home}/1`, message: 'Round prices once\n\nNot for each item.' },
      { id: 'b81d03aa52', url: `${home}/2`, message: 'Test an empty cart' },
    ],
  },
  gitlab: {
    object_kind: 'merge_request',
    user: { name: 'bob' },
    project: { path_with_namespace: 'acme/shop', web_url: home },
    object_attributes: {
      action: 'open',
      iid: 17,
      title: 'Add vouchers',
      url: `${home}/17`,
      description: '<!-- Say why -->\r\nOne voucher for each order.',
    },
  },
  grafana: {
    title: '[FIRING:1] Slow checkout',
    alerts: [
      {
        status: 'firing',
        labels: { alertname: 'Slow checkout', zone: 'eu-1' },
        annotations: { summary: 'Orders take more than 2 s' },
        values: { p95: 2.4000000001 },
        generatorURL: 'https://grafana.example/rule',
        panelURL: '',
        dashboardURL: 'https://grafana.example/d',
        silenceURL: 'https://grafana.example/s',
      },
    ],
  },
  alertmanager: {
    version: '4',
    alerts: [
      {
        status: 'resolved',
        labels: { alertname: 'NodeDown', instance: 'db-2' },
        annotations: { description: 'db-2 does not answer' },
        generatorURL: 'https://prometheus.example/?q=min(up)',
      },
    ],
  },
  sentry: {
    action: 'triggered',
    installation: { uuid: '1' },
    data: {
      triggered_rule: 'New errors',
      event: {
        title: 'TypeError: cart is null',
        level: 'error',
        culprit: 'checkout.js',
        environment: 'production',
        web_url: 'https://sentry.example/1',
      },
    },
  },
} as const;
