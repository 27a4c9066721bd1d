# Alert rules for Prometheus, with what to do about each. `promtool check rules ops/alerts.yml` reads them.
# Each cluster needs a job of its own, whose name begins with `conclave`.
# page: people cannot write, or soon will not be able to. ticket: within the working day.
groups:
  - name: conclave
    rules:
      - alert: ConclaveNodeDown
        expr: up{job=~"conclave.*"} == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          remedy: The others go on while they are a majority. Look at the machine, then at docs/failures.md.
      - alert: ConclaveRestarts
        expr: changes(process_start_time_seconds{job=~"conclave.*"}[30m]) > 3
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} starts again and again."
          remedy: 'Its log says why it ends, or the kernel''s if memory runs out: docs/commands.md, "Exit codes of a node".'
      - alert: ConclaveNoLeader
        expr: conclave_raft_has_leader == 0
        for: 15s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} knows no leader."
          remedy: 'On all nodes: a majority is gone (docs/backups.md, "When the majority is lost"). On one: its network.'
      # Any voter can be lost while two voters each reach more than a majority.
      - alert: ConclaveMajorityAtRisk
        expr: >-
          count by (job) (conclave_voters > 2 and conclave_voters_reachable < conclave_voters)
          unless count by (job) (
            conclave_voters_reachable > floor(conclave_voters / 2) + 1
            and ignoring (role) conclave_raft_role{role=~"leader|follower|candidate"} == 1
          ) >= 2
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Voters are down or cut off, and the cluster cannot spare another.
          remedy: Bring the missing node back, or replace it (docs/members.md). `npm run admin -- doctor` finds missing links.
      - alert: ConclaveElections
        expr: max by (job) (increase(conclave_leader_changes_total[15m])) > 4
        labels: { severity: ticket }
        annotations:
          summary: Nodes lose their leader again and again, by elections or broken links.
          remedy: A slow disk (conclave_log_sync_seconds), a late event loop (conclave_event_loop_delay_seconds), or the network between the nodes.
      - alert: ConclaveAlarm
        expr: conclave_alarms > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} raises an alarm."
          remedy: "`npm run admin -- status` says which; docs/failures.md what to do."
      - alert: ConclaveDiskFilling
        expr: conclave_disk_free_bytes < 4 * conclave_disk_low_bytes and conclave_disk_free_bytes >= conclave_disk_low_bytes
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left; nothing is refused yet."
          remedy: docs/operations.md, "A full disk".
      - alert: ConclaveDiskLow
        expr: conclave_disk_free_bytes < conclave_disk_low_bytes
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is low on space. With a majority like that, writes are refused."
          remedy: docs/operations.md, "A full disk".
      - alert: ConclaveDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(conclave_log_sync_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }}: one fsync in a hundred takes {{ $value | humanizeDuration }}."
          remedy: Every message waits for it on a majority. Another disk, or fewer neighbours on this one.
      - alert: ConclaveFollowerBehind
        expr: conclave_peer_lag_entries > 10000
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Node {{ $labels.peer }} is {{ $value }} entries behind the leader."
          remedy: Until it has caught up it is no help. Its log, its disk, its network; `npm run admin -- members`.
      - alert: ConclaveApplyBehind
        expr: conclave_raft_commit_index - conclave_raft_applied_index > 10000
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} applies more slowly than the cluster commits."
          remedy: Its CPU, and conclave_state_flush_seconds.
      - alert: ConclaveLoopLate
        expr: conclave_event_loop_delay_seconds{percentile="100"} > 0.5
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} does nothing for up to {{ $value | humanizeDuration }}."
          remedy: The machine has too little CPU, or swaps.
      - alert: ConclaveUnknownOutcomes
        expr: sum by (job) (rate(conclave_proposals_total{outcome="unknown"}[5m])) > 0.1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: Requests end without an answer; clients ask again.
          remedy: The links between the nodes (conclave_peer_reachable).
      # A repair at the start is counted before the first scrape, which is no increase.
      - alert: ConclaveStateRebuilt
        expr: >-
          increase(conclave_state_rebuilds_total[1d]) > 0
          or conclave_state_rebuilds_total > 0 and process_start_time_seconds > time() - 86400
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} found its state damaged and replaced it."
          remedy: 'Look at the disk: docs/operations.md, "A damaged disk".'
      - alert: ConclaveFilesLost
        expr: max by (job) (conclave_file_chunks_gone) > 0
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "{{ $value }} parts of files are on no node."
          remedy: A node that is away may have them. Else a backup has.
      - alert: ConclaveFilesMissing
        expr: conclave_file_chunks_missing > 0
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} lacks {{ $value }} parts of files for an hour."
          remedy: Room on its disk, and its connections with the others.
      - alert: ConclaveReadersCutOff
        expr: rate(conclave_slow_readers_total[10m]) > 0.1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} cuts off readers that do not keep up."
          remedy: Their networks; they come back and read on where they were.
      - alert: ConclavePasswordsTriedOut
        expr: sum by (job) (rate(conclave_attempts_limited_total[5m])) > 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: Somebody tries passwords out.
          remedy: docs/security.md. `npm run admin -- users` shows whose.
      - alert: ConclavePeersRefused
        expr: sum by (job, instance) (rate(conclave_peer_connections_refused_total[10m])) > 0.1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} refuses connections on the port between nodes."
          remedy: A node with another key, or a stranger who can reach that port.
      - alert: ConclaveWebhooksFail
        expr: >-
          max by (job) (conclave_webhooks_failing) > 0
          or sum by (job) (rate(conclave_webhook_attempts_total{outcome="failed"}[15m])) > 0.1
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: Messages do not reach the programs that webhooks are for.
          remedy: docs/bots.md. Nothing is lost; what waits is sent when the receiver answers, and a suspended webhook is resumed by its owner.
      - alert: ConclaveSearchBehind
        expr: conclave_search_missing_messages > 10000
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }}: searches there do not find {{ $value }} messages yet."
          remedy: It reads them in the background, at low priority. Too little CPU, or a full disk.
      - alert: ConclaveCertificateExpires
        expr: conclave_certificate_not_after_seconds and conclave_certificate_renew_by_seconds < time()
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.file }} of {{ $labels.instance }} is not renewed. It is valid until {{ $value | humanizeTimestamp }}."
          remedy: docs/certificates.md.
      # Only the node that was read knows of a backup, and it may be down.
      - alert: ConclaveBackupOld
        expr: max by (job) (max_over_time(conclave_backup_finished_timestamp_seconds[2d])) < time() - 2 * 86400
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "{{ if eq $value 0.0 }}No node knows of a backup.{{ else }}The newest backup is from {{ $value | humanizeTimestamp }}.{{ end }}"
          remedy: "docs/backups.md: `npm run admin -- backup FILE`."
