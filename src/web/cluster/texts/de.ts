/** German texts of the cluster view. */
import { de as chat } from '../../texts/de.ts';
import type { Catalogue } from './en.ts';

const list = (nodes: readonly number[]): string =>
  nodes.length < 2
    ? `Knoten ${nodes[0] ?? ''}`
    : `Knoten ${nodes.slice(0, -1).join(', ')} und ${nodes.at(-1)}`;

const days = (count: number): string => (count === 1 ? 'einen Tag' : `${count} Tage`);

export const de: Catalogue = {
  code: 'de',
  title: (name) => `Cluster ${name}`,
  pageTitle: 'Cluster · Conclave',
  toChat: 'Chat',
  overview: 'Überblick',
  connecting: 'Verbindung wird hergestellt …',
  summary: {
    allUp: (voters) => (voters === 1 ? 'Der einzige Knoten läuft.' : `Alle ${voters} Knoten laufen.`),
    down: (nodes) => `${list(nodes)} ${nodes.length === 1 ? 'ist' : 'sind'} ausgefallen.`,
    cutOff: (nodes) => `${list(nodes)} ${nodes.length === 1 ? 'hat' : 'haben'} keinen Kontakt zum Leader.`,
    continues: (working, voters) => `Der Chat läuft auf ${working} von ${voters} Knoten weiter.`,
    noLeader:
      'Die Knoten können keinen Leader wählen und nehmen keine Nachrichten an. Prüfe ihre Verbindungen.',
    alarms: (nodes) => `${list(nodes)} ${nodes.length === 1 ? 'meldet' : 'melden'} Alarme.`,
    noAnswer: 'Kein Knoten antwortet dieser Seite.',
    noMajority: (up, voters) =>
      `Nur ${up} von ${voters} Knoten ${up === 1 ? 'läuft' : 'laufen'}. Ohne Mehrheit werden keine Nachrichten angenommen.`,
    electing: 'Ein neuer Leader wird gewählt.',
    leader: (node, term) => `Knoten ${node} ist Leader (Term ${term}).`,
    committed: 'bestätigte Änderungen',
    subscribers: (connections) => (connections === 1 ? 'angemeldete Verbindung' : 'angemeldete Verbindungen'),
    accounts: 'Konten',
  },
  state: {
    leader: 'Leader',
    follower: 'Follower',
    candidate: 'Kandidat',
    learner: 'Learner',
    observer: 'Beobachter',
    founding: 'wartet auf andere Knoten',
    down: 'ausgefallen',
    expected: 'erwartet',
  },
  graph: (nodes) => `Cluster: ${nodes}`,
  node: (node) => `Knoten ${node}`,
  nodes: 'Knoten',
  metric: {
    log: 'Log',
    committed: 'bestätigt',
    applied: 'angewendet',
    lag: 'Rückstand',
    entries: (entries) => (entries === 1 ? '1 Eintrag' : `${entries} Einträge`),
    upToDate: 'keiner',
    disk: 'freier Speicherplatz',
    loop: 'Event-Loop-Verzögerung',
    memory: 'Arbeitsspeicher',
    connections: 'Verbindungen',
    uptime: 'Laufzeit',
    unknown: '–',
  },
  alarms: 'Alarme',
  lastKnown: 'Antwortet nicht. Letzte bekannte Werte:',
  onlyConnected:
    'Mit den anderen Knoten verbunden, aber ohne Antwort an diese Seite. Ist er neu, lade die Seite neu.',
  noData: 'Noch keine Daten.',
  command: {
    lead: 'Zum Leader machen',
    kill: 'Knoten abschießen',
    remove: 'Knoten entfernen',
    replace: 'Platte ersetzen',
    add: 'Knoten hinzufügen',
    confirm: {
      lead: (node) => `Knoten ${node} wird Leader. Dabei schlägt keine Anfrage fehl.`,
      kill: (node) =>
        `Der Prozess von Knoten ${node} endet sofort, wie bei einem Stromausfall, und ein anderer Knoten übernimmt. Unter conclave start (npm start) startet er nach einer Sekunde neu.`,
      remove: (node) =>
        `Knoten ${node} verlässt den Cluster und beendet sich. Mit leerem Datenverzeichnis kann er wieder hinzugefügt werden.`,
      replace: (node) =>
        `Die Daten von Knoten ${node} werden aufgegeben. Der Ersatz, gestartet mit leerem Datenverzeichnis, kopiert alles von den anderen und stimmt dann mit ab.`,
    },
    submit: {
      lead: 'Zum Leader machen',
      kill: 'Abschießen',
      remove: 'Entfernen',
      replace: 'Ersetzen',
      add: 'Hinzufügen',
    },
    cancel: 'Abbrechen',
    working: 'Bitte warten …',
    done: 'Erledigt.',
    unknown: 'Das Ergebnis ist unbekannt. Prüfe den Cluster und versuche es dann noch einmal.',
    rejected: (text) => `Abgelehnt: ${text}`,
  },
  add: {
    explain:
      'Starte den neuen Knoten mit dem Schlüssel des Clusters und einer Konfiguration, die ihn aufführt; dann füge ihn hier hinzu. Er kopiert alle Daten, bevor er mit abstimmt.',
    node: 'Knotennummer',
    isRunning: 'Der Knoten läuft bereits',
    host: 'Host',
    peerPort: 'Peer-Port',
    chatPort: 'Chat-Port',
    httpPort: 'HTTP-Port',
  },
  demo: {
    title: 'Probiere einen Ausfall',
    text: 'Öffne den Chat neben dieser Seite und schreibe. Dann schieße den Leader ab: Jede als gespeichert markierte Nachricht ist noch da, einmal und in der richtigen Reihenfolge, und du kannst weiterschreiben.',
  },
  history: {
    title: 'Ereignisse',
    empty: 'Noch keine Ereignisse.',
    elected: (leader, term) => `Knoten ${leader} wurde Leader (Term ${term}).`,
    lost: (previous, gap) =>
      gap === null
        ? `Knoten ${previous} ist ausgefallen.`
        : `Knoten ${previous} ist ausgefallen; ${gap} ohne Leader.`,
    silent: (previous, gap) =>
      gap === null
        ? `Knoten ${previous} antwortete nicht mehr.`
        : `Knoten ${previous} antwortete nicht mehr; ${gap} ohne Leader.`,
    transferred: (previous, by) =>
      by === null
        ? `Knoten ${previous} hat die Führung übergeben.`
        : `Knoten ${previous} hat die Führung übergeben, angefordert von ${by}.`,
    down: (node) => `Knoten ${node} ist ausgefallen.`,
    back: (node) => `Knoten ${node} ist wieder da.`,
    started: (nodes) => `${list(nodes)} ${nodes.length === 1 ? 'ist' : 'sind'} gestartet.`,
    earlier: 'Früher',
    seenBy: (nodes) => `gesehen von ${list(nodes)}`,
  },
  actions: {
    title: 'Verwaltungsaktionen',
    empty: 'Noch keine Aktionen.',
    operator: 'Schlüssel des Clusters',
    page: 'diese Seite',
    times: (times) => `${times} Anfragen`,
    unknown: 'Ergebnis unbekannt',
  },
  login: {
    lead: 'Als Administrator anmelden',
    user: 'Benutzername oder E-Mail',
    password: 'Passwort',
    logIn: 'Anmelden',
    orChat: 'Stattdessen im Chat anmelden',
    denied: 'Dieses Konto ist kein Administrator. Auf einem Knoten ausführen: conclave users grant NAME',
    noNode: 'Kein Knoten ist erreichbar.',
  },
  people: {
    title: 'Personen',
    loginNeeded:
      'Hier sehen Administratoren alle Konten, helfen Personen, die sich nicht anmelden können, und laden andere ein.',
    failed: 'Die Konten lassen sich gerade nicht laden.',
    retry: 'Noch einmal versuchen',
    search: 'Personen suchen',
    name: 'Name',
    seen: 'Zuletzt da',
    now: 'jetzt',
    actions: 'Aktionen',
    manage: 'Verwalten',
    showMore: 'Mehr anzeigen',
    nobody: 'Niemand gefunden.',
    administrator: 'Administrator',
    guest: 'Gast',
    disabled: 'deaktiviert',
    locked: 'gesperrt',
    limited: 'Anmeldung pausiert',
    action: {
      reset: 'Passwort zurücksetzen',
      unlock: 'Entsperren',
      enable: 'Konto aktivieren',
      disable: 'Konto deaktivieren',
      'end-sessions': 'Überall abmelden',
      grant: 'Zum Administrator machen',
      revoke: 'Administratorrechte entziehen',
      delete: 'Konto löschen',
    },
    confirm: {
      reset: (user) =>
        `Du erhältst einen Link, mit dem ${user} ein neues Passwort setzt. Bis dahin gilt das alte.`,
      unlock: (user) =>
        `Nach zu vielen falschen Passwörtern kann sich ${user} vorerst nicht anmelden. Nach dem Entsperren geht es sofort wieder.`,
      enable: (user) =>
        `${user} kann sich wieder anmelden. Zugriffstoken und Webhooks müssen neu erstellt werden.`,
      disable: (user) =>
        `${user} wird überall abgemeldet und kann sich nicht mehr anmelden. Zugriffstoken und Webhooks enden. Die Nachrichten bleiben.`,
      'end-sessions': (user) =>
        `${user} muss sich auf jedem Gerät neu anmelden. Zugriffstoken bleiben gültig.`,
      grant: (user) => `${user} kann dann die Knoten und alle Konten verwalten, auch deines.`,
      revoke: (user) => `${user} kann Knoten und Konten nicht mehr verwalten.`,
      delete: (user) =>
        `Das Konto ${user} wird endgültig gelöscht. Seine Nachrichten bleiben, ohne Namen. Um jemanden nur vorübergehend auszuschließen, deaktiviere das Konto.`,
    },
    done: {
      reset: (user) => `${user} kann mit dem Link ein neues Passwort setzen.`,
      unlock: (user) => `${user} kann sich wieder anmelden.`,
      enable: (user) => `${user} kann sich wieder anmelden.`,
      disable: (user) => `${user} ist deaktiviert.`,
      'end-sessions': (user) => `${user} ist überall abgemeldet.`,
      grant: (user) => `${user} hat jetzt Administratorrechte.`,
      revoke: (user) => `${user} hat keine Administratorrechte mehr.`,
      delete: (user) => `Das Konto ${user} ist gelöscht.`,
    },
    invite: 'Personen einladen',
    inviteLead: 'Wer den Link öffnet, kann ein Konto erstellen.',
    uses: 'Für wie viele Personen',
    validFor: 'Gültig für Tage',
    create: 'Link erstellen',
    resetLink: (user) => `Link für ${user}`,
    inviteLink: 'Einladungslink',
    resetValid: (count) =>
      `Er gilt einmal und ${days(count)} lang. Schicke ihn nur dieser Person: Er wird nicht noch einmal angezeigt.`,
    inviteValid: (count) => `Er gilt ${days(count)} lang und wird nicht noch einmal angezeigt.`,
    close: 'Schließen',
  },
  copy: chat.copy,
  errors: chat.errors,
};
