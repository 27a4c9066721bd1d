/** Icons. Hidden from screen readers, because every button has a label. */
import type { ButtonHTMLAttributes, JSX } from 'preact';

const paths = {
  search: 'M10.5 4a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13ZM20 20l-4.9-4.9',
  plus: 'M12 5v14M5 12h14',
  people:
    'M9 11.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7ZM2.5 19.5c.7-3.2 3.3-5 6.5-5s5.8 1.8 6.5 5M16 4.8a3.5 3.5 0 0 1 0 6.4M18 14.9c1.8.7 3.1 2.3 3.5 4.6',
  clip: 'M8 12.5 14.5 6a3.2 3.2 0 0 1 4.5 4.5l-8.3 8.3a5 5 0 0 1-7.1-7.1L11.5 4',
  close: 'M6 6l12 12M18 6 6 18',
  back: 'M15 5l-7 7 7 7',
  down: 'M12 5v14M6 13l6 6 6-6',
  up: 'M12 19V5M6 11l6-6 6 6',
  reply: 'M10 6 4 12l6 6M4 12h9a7 7 0 0 1 7 7',
  smile: 'M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17ZM8.5 14.5c1.8 2.3 5.2 2.3 7 0M9 9.5v.5M15 9.5v.5',
  edit: 'M4 20l1-4.5L16 4.5a2.1 2.1 0 0 1 3.5 3.5L8.5 19 4 20Z',
  trash: 'M5 7h14M10 7V4.5h4V7M7 7l1 12.5h8L17 7',
  copy: 'M9 9h10v11H9zM5 15V4h10',
  save: 'M12 4v11M7 11l5 5 5-5M5 20h14',
  play: 'M8 5l11 7-11 7Z',
  file: 'M7 3.5h7l4 4V20.5H7zM14 3.5V8h4',
  gear: 'M4 7h9M17 7h3M4 17h3M11 17h9M15 5a2 2 0 1 0 0 4 2 2 0 0 0 0-4ZM9 15a2 2 0 1 0 0 4 2 2 0 0 0 0-4Z',
  next: 'M9 5l7 7-7 7',
  hash: 'M10 4 8 20M16 4l-2 16M5 9h15M4 15h15',
  lock: 'M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 0 1 7 0v3',
  home: 'M4 11l8-7 8 7M6 9.5V20h12V9.5M10 20v-5h4v5',
  inbox: 'M4 13l2.5-8h11L20 13v6H4zM4 13h4.5l1 2.5h5l1-2.5H20',
  thread: 'M4 5h16v11h-9l-4 4v-4H4zM8 9h8M8 12h5',
  pin: 'M8 4h8M9.5 4v6L6.5 14.5h11L14.5 10V4M12 14.5V21',
  star: 'M12 4l2.5 5.2 5.5.8-4 4 1 5.6-5-2.7-5 2.7 1-5.6-4-4 5.5-.8Z',
  bell: 'M5 17h14l-1.5-3v-4a5.5 5.5 0 0 0-11 0v4ZM10 20h4',
  muted: 'M16 17H5l1.5-3V9M9 5.4a5.5 5.5 0 0 1 8.5 4.6v3M10 20h4M4 4l16 16',
  at: 'M12 8.5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7ZM15.5 9v4.5c0 3 5 2.5 5-1.5a8.5 8.5 0 1 0-4 7.2',
  moon: 'M19.5 14.5A8 8 0 1 1 9.5 4.5a7.5 7.5 0 0 0 10 10Z',
  more: 'M5 11.2a.8.8 0 1 0 .01 0ZM12 11.2a.8.8 0 1 0 .01 0ZM19 11.2a.8.8 0 1 0 .01 0Z',
  check: 'M5 12.5 10 17l9-10',
  folder: 'M4 6h6l2 2.5h8V19H4z',
  hidden: 'M3 12c5-8 13-8 18 0-5 8-13 8-18 0ZM5 5l14 14',
  eye: 'M3 12c5-8 13-8 18 0-5 8-13 8-18 0ZM12 9.5a2.5 2.5 0 1 0 .01 0Z',
  person: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8ZM5 20c1-6.5 13-6.5 14 0',
  invite: 'M10 4.5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7ZM3.5 19.5c1-6.5 12-6.5 13 0M19 8v6M16 11h6',
  shield: 'M12 4l7 2.5c0 7-2 11-7 14-5-3-7-7-7-14Z',
  open: 'M14 5h5v5M19 5l-8 8M10 6H5v13h13v-5',
  link: 'M9.5 14.5l5-5M11 7l1.5-1.5a4.2 4.2 0 0 1 6 6L17 13M13 17l-1.5 1.5a4.2 4.2 0 0 1-6-6L7 11',
  bold: 'M7.5 12H13a3.5 3.5 0 0 0 0-7H7.5v14H14a3.5 3.5 0 0 0 0-7h-1',
  italic: 'M10 5h8M6 19h8M14 5l-4 14',
  struck: 'M4 12h16M16.5 7C15 3.5 6.5 4 8 9M7.5 17c2 3.5 10 2.5 8.5-2',
  code: 'M8.5 7l-5 5 5 5M15.5 7l5 5-5 5',
  list: 'M9 7h11M9 12h11M9 17h11M4.5 7H5M4.5 12H5M4.5 17H5',
  quote: 'M5 5v14M10 8h10M10 12h10M10 16h6',
} as const;

export type IconName = keyof typeof paths;

export function Icon({ name }: { readonly name: IconName }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true" focusable="false">
      <path d={paths[name]} />
    </svg>
  );
}

export function IconButton(
  props: ButtonHTMLAttributes<HTMLButtonElement> & { readonly icon: IconName; readonly label: string },
): JSX.Element {
  const { icon, label, ...rest } = props;
  return (
    <button type="button" class="icon-button" title={label} aria-label={label} {...rest}>
      <Icon name={icon} />
    </button>
  );
}

/** The logo: three connected nodes. */
export function Emblem(): JSX.Element {
  return (
    <svg class="emblem" viewBox="0 0 24 24" aria-hidden="true" focusable="false">
      <path class="emblem-links" d="M12 6 5.5 17.5h13Z" />
      <circle cx="12" cy="6" r="3.2" />
      <circle cx="5.5" cy="17.5" r="3.2" />
      <circle cx="18.5" cy="17.5" r="3.2" />
    </svg>
  );
}
