/** German texts of the chat. */
import { accountTexts } from './de/account.ts';
import { conversationsTexts } from './de/conversations.ts';
import { messagesTexts } from './de/messages.ts';
import type { Catalogue } from './en.ts';

export const de: Catalogue = {
  code: 'de',
  name: 'Deutsch',
  ...accountTexts,
  ...conversationsTexts,
  ...messagesTexts,
  failover: {
    connecting: (node) =>
      node === null
        ? 'Verbindung wird hergestellt …'
        : `Die Verbindung zu Knoten ${node} ist abgebrochen. Eine neue wird hergestellt …`,
    unreachable:
      'Keine Mehrheit der Knoten ist erreichbar. Deine Nachrichten werden behalten und später gesendet.',
    electing: 'Ein neuer Leader wird gewählt …',
    nodeDown: (node) => `Knoten ${node} ist ausgefallen`,
    reconnected: 'Wieder verbunden',
    leaderChanged: 'Der Leader hat gewechselt',
    leader: (node) => `Knoten ${node} ist Leader`,
    retried: (count) => (count === 1 ? '1 Anfrage wiederholt' : `${count} Anfragen wiederholt`),
    nothingLost: 'nichts ging verloren',
    unknownOutcomes: (count) =>
      count === 1
        ? 'bei 1 Nachricht ist das Ergebnis unbekannt'
        : `bei ${count} Nachrichten ist das Ergebnis unbekannt`,
    sessionLost: 'Deine Sitzung ist beendet.',
  },
  connection: {
    details: (node, leader) =>
      leader === node
        ? `Verbunden mit Knoten ${node}, dem Leader`
        : `Verbunden mit Knoten ${node}; Leader: Knoten ${leader ?? '?'}`,
    connected: 'Verbunden',
    none: 'Nicht verbunden',
  },
  copy: {
    copy: 'Kopieren',
    copied: 'Kopiert.',
    notCopied: 'Der Text ist markiert. Strg+C kopiert ihn.',
  },
  help: {
    title: 'Tastenkürzel',
    keys: [
      ['Strg K', 'zu einer Unterhaltung, Person oder Gruppe springen'],
      ['Strg Umschalt F', 'Nachrichten durchsuchen'],
      ['Alt ↓ / Alt ↑', 'nächste oder vorherige Unterhaltung'],
      ['Alt Umschalt ↓', 'nächste ungelesene Unterhaltung'],
      ['Alt Umschalt U', 'alles Ungelesene'],
      ['Alt Umschalt H', 'Threads'],
      ['Eingabe', 'senden'],
      ['Umschalt Eingabe', 'neue Zeile'],
      ['Strg B, Strg I, Strg E', 'fett, kursiv, Code'],
      ['↑ im leeren Feld', 'deine letzte Nachricht bearbeiten'],
      ['Esc', 'Antwort oder Bearbeitung abbrechen; zur neuesten Nachricht springen; schließen'],
      ['Strg ↑, dann ↑ ↓', 'zwischen Nachrichten wechseln'],
      ['T, R, + auf einer Nachricht', 'im Thread antworten, zitieren, reagieren'],
      ['E, P, U, Entf auf einer Nachricht', 'bearbeiten, anheften, als ungelesen markieren, löschen'],
      ['Strg U', 'Dateien anhängen'],
      ['Strg / oder ?', 'diese Hilfe anzeigen'],
    ],
  },
  dialog: { close: 'Schließen', yes: 'Ja', no: 'Nein' },
  errors: {
    BAD_NAME: 'Ein Benutzername hat 2 bis 32 Buchstaben, Ziffern, Punkte, Binde- oder Unterstriche.',
    WEAK_PASSWORD: 'Das Passwort ist zu schwach.',
    NAME_CONFUSABLE: 'Dieser Name ist einem vergebenen zu ähnlich.',
    NAME_TAKEN: 'Dieser Name ist vergeben.',
    BAD_EMAIL: 'Das ist keine gültige E-Mail-Adresse.',
    EMAIL_TAKEN: 'Diese E-Mail-Adresse gehört zu einem anderen Konto.',
    BAD_DISPLAY_NAME: 'Ein Anzeigename hat 1 bis 64 Zeichen in einer Zeile.',
    INVITATION_INVALID: 'Diese Einladung ist unbekannt, verbraucht oder abgelaufen.',
    UPGRADE_PENDING: 'Das geht erst zehn Minuten, nachdem alle Knoten aktualisiert wurden.',
    LIMIT_REACHED: 'Das Limit des Clusters ist erreicht.',
    RATE_LIMITED: 'Zu viele Versuche. Bitte versuche es später noch einmal.',
    ACCOUNT_DISABLED: 'Dieses Konto ist deaktiviert. Wende dich an einen Administrator.',
    LOGGED_IN_ELSEWHERE: 'Dieses Konto ist schon anderswo angemeldet.',
    UNKNOWN_TOKEN: 'Dieses Passwort gibt es nicht mehr.',
    BAD_CREDENTIALS: 'Benutzername oder Passwort ist falsch.',
    DENIED: 'Das ist nicht erlaubt.',
    UNKNOWN_USER: 'Diese Person gibt es nicht.',
    CODE_INVALID: 'Dieser Code ist unbekannt, verbraucht oder abgelaufen.',
    UNKNOWN_GROUP: 'Diese Gruppe gibt es nicht.',
    BAD_GROUP_NAME: 'Ein Gruppenname hat 1 bis 32 Buchstaben, Ziffern, - oder _.',
    GROUP_TAKEN: 'Diese Gruppe gibt es schon.',
    GROUP_PASSWORD_WRONG: 'Das Passwort der Gruppe ist falsch.',
    ALREADY_MEMBER: 'Schon Mitglied dieser Gruppe.',
    NOT_A_MEMBER: 'Du bist kein Mitglied dieser Gruppe.',
    GROUP_FULL: 'Die Gruppe ist voll.',
    TOO_MANY_GROUPS: 'Es gibt zu viele Gruppen.',
    UNKNOWN_MESSAGE: 'Diese Nachricht gibt es nicht.',
    UNKNOWN_FILE: 'Diese Datei gibt es nicht.',
    TOO_LONG: 'Der Text ist zu lang.',
    TOO_LARGE: 'Die Datei ist zu groß.',
    QUOTA_EXCEEDED:
      'Der Speicherplatz für Dateien reicht nicht aus, oder zu viele sind erst teilweise übertragen.',
    LOW_SPACE: 'Die Server haben zu wenig Speicherplatz.',
    BUSY: 'Der Server ist überlastet. Bitte versuche es noch einmal.',
    UNAVAILABLE: 'Der Dienst ist nicht verfügbar. Bitte versuche es noch einmal.',
    SESSION_EXPIRED: 'Die Sitzung ist abgelaufen; das Ergebnis der Anfrage ist unbekannt.',
    ALREADY_LOGGED_IN: 'Du bist schon angemeldet.',
    AUTH_REQUIRED: 'Bitte melde dich zuerst an.',
  },
};
