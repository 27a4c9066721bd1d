/** Menus, and arrow keys for lists of buttons. */

import type { ComponentChildren, JSX } from 'preact';
import { useClose } from '../context.ts';
import { DialogFrame } from './dialog-frame.tsx';
import type { IconName } from './icons.tsx';
import { Icon } from './icons.tsx';

export function Menu({
  title,
  children,
}: {
  readonly title: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <DialogFrame
      title={title}
      size="popover"
      onKeyDown={(event) => moveFocus(event, '.menu button', { ArrowUp: -1, ArrowDown: 1 })}
    >
      <div class="menu">{children}</div>
    </DialogFrame>
  );
}

interface ItemProps {
  readonly icon: IconName;
  readonly label: string;
  readonly shortcut?: string | undefined;
  /** For one of several choices. */
  readonly isChosen?: boolean;
  /** Called after the menu has closed. */
  readonly onChoose: () => void;
}

export function MenuItem({ icon, label, shortcut, isChosen, onChoose }: ItemProps): JSX.Element {
  const close = useClose();
  return (
    <button type="button" aria-pressed={isChosen} onClick={() => close() && onChoose()}>
      <Icon name={icon} />
      <span>{label}</span>
      {isChosen === true && <Icon name="check" />}
      {shortcut !== undefined && (
        <span aria-hidden="true">
          <kbd>{shortcut}</kbd>
        </span>
      )}
    </button>
  );
}

/** Moves the focus among the matching elements within the listening one, by the step of the pressed key. */
export function moveFocus(
  event: KeyboardEvent,
  selector: string,
  steps: Readonly<Record<string, number>>,
): void {
  const step = steps[event.key];
  if (
    step === undefined ||
    event.altKey ||
    event.ctrlKey ||
    event.metaKey ||
    !(event.currentTarget instanceof Element)
  )
    return;
  event.preventDefault();
  const stops = [...event.currentTarget.querySelectorAll<HTMLElement>(selector)];
  const at = stops.findIndex((stop) => stop.contains(document.activeElement));
  stops[at < 0 ? 0 : Math.max(0, Math.min(stops.length - 1, at + step))]?.focus();
}
