/** The message list of a conversation. Renders only visible and selected rows, and loads older and newer messages near its ends. */

import { Component, createRef, type JSX } from 'preact';
import { systemClock } from '../../../base/system-clock.ts';
import { selectOpen } from '../../model/app-state.ts';
import { shortcutKey } from '../../model/keys.ts';
import { emptyWindow, findMessage } from '../../model/message-window.ts';
import { routeToMessage } from '../../model/route.ts';
import { Scroller } from '../../model/scroller.ts';
import { isShownIn } from '../../model/threads.ts';
import { beginsRun, type Row } from '../../model/timeline.ts';
import { VirtualList } from '../../model/virtual-list.ts';
import type { MessageLoader } from '../../session/message-loader.ts';
import { findComposer, navigate } from '../context.ts';
import { IconButton } from '../controls/icons.tsx';
import { titleOf } from '../labels.ts';
import { type FeedContext, FeedRow } from './feed-row.tsx';
import { actionsOn } from './message-actions.tsx';
import { estimateHeight, isMessage, rowKeyAt } from './row-keys.ts';
import { withSelection } from './selected-rows.ts';

interface FeedProps extends FeedContext {
  readonly rows: readonly Row[];
  readonly isLoading: boolean;
  /** Sequence of a message to scroll to. */
  readonly target: number | null;
  /** Incremented to scroll to the newest message. */
  readonly newestRequests: number;
  readonly onAtEnd: (isAtEnd: boolean) => void;
}

interface FeedState {
  readonly activeKey: string | null;
  readonly highlightedKey: string | null;
  readonly isAtEnd: boolean;
  /** The unread marker is above the viewport. */
  readonly isMarkerAbove: boolean;
}

/** Load more messages within this many rows of an end. */
const nearRows = 25;
/** Limit of renders to reach the measured layout. */
const maxRounds = 4;

export class Feed extends Component<FeedProps, FeedState> {
  readonly #layout = new VirtualList(estimateHeight);
  readonly #scroller = new Scroller(systemClock, () => this.#resized());
  readonly #viewport = createRef<HTMLElement>();
  readonly #list = createRef<HTMLDivElement>();
  readonly #before = createRef<HTMLDivElement>();
  readonly #after = createRef<HTMLDivElement>();
  #rows: readonly Row[] | null = null;
  #height = 0;
  #width = 0;
  #layoutRounds = 0;
  #rendered = { start: 0, end: 0 };
  /** Scroll to the unread marker once it is loaded. */
  #shouldShowMarker: boolean;
  #marker: number | null;
  #focusKey: string | null = null;
  /** Message focused by a click or jump, not by arrow keys. */
  #clickedKey: string | null = null;
  /** Message whose sound or video was started last. It stays rendered, or it would stop. */
  #playedKey: string | null = null;
  #observer: ResizeObserver | null = null;

  constructor(props: FeedProps) {
    super(props);
    this.#marker = props.conversation.marker;
    this.#shouldShowMarker = this.#marker !== null;
    this.state = {
      activeKey: null,
      highlightedKey: null,
      isAtEnd: true,
      isMarkerAbove: false,
    };
  }

  override componentDidMount(): void {
    this.#observer = new ResizeObserver(() => this.#resized());
    if (this.#viewport.current !== null) {
      this.#observer.observe(this.#viewport.current);
      // Scrollable areas must be focusable by keyboard.
      this.#viewport.current.tabIndex = 0;
    }
    if (this.#list.current !== null) this.#observer.observe(this.#list.current);
    this.#resized();
    this.#scrollToTarget(null);
  }

  override componentWillUnmount(): void {
    this.#observer?.disconnect();
    this.#scroller.stop();
  }

  override componentDidUpdate(before: FeedProps): void {
    this.#updateLayout();
    this.#scrollToTarget(before.target);
    if (before.newestRequests !== this.props.newestRequests) void this.scrollToNewest();
  }

  override render(): JSX.Element {
    const { context, conversation, rows, isLoading, thread } = this.props;
    const { texts } = context;
    // Pointer events precede the scroll event, so read the scroll position before it is set again.
    this.#readScrollPosition();
    this.#setRows(rows);
    this.#rendered = withSelection(
      this.#layout.range(this.#height),
      this.#layout.heights,
      this.#list.current,
    );
    const name = thread === null ? titleOf(conversation, context) : texts.threads.one;
    return (
      <div class="feed-frame">
        <section
          class="feed"
          id={thread === null ? 'messages' : undefined}
          role="feed"
          aria-label={texts.chat.messages(name)}
          aria-busy={isLoading}
          ref={this.#viewport}
          onScroll={() => this.#scrolled()}
          onKeyDown={(event) => this.#handleKey(event)}
          onPointerDown={(event) => {
            this.#clickedKey = rowKeyAt(event.target);
          }}
          onPointerMove={(event) => event.pointerType === 'mouse' && this.#activate(event.target)}
          onPointerLeave={(event) =>
            event.pointerType === 'mouse' && context.app.store.state.dialog === null && this.#activate(null)
          }
          onFocusOut={({ relatedTarget }) => relatedTarget !== null && this.#activate(relatedTarget)}
          onFocusIn={(event) => this.#activate(event.target)}
          onPlayCapture={(event) => {
            this.#playedKey = rowKeyAt(event.target);
          }}
        >
          <div ref={this.#before} />
          <div class="rows" ref={this.#list}>
            {this.#layout.positions(this.#rendered, this.#playedKey).map((at) => this.#renderRow(at))}
          </div>
          <div ref={this.#after} />
        </section>
        {this.state.isMarkerAbove && (
          <button type="button" class="to-marker" onClick={() => this.scrollToMarker()}>
            {texts.chat.jumpUnread}
          </button>
        )}
        {!this.state.isAtEnd && (
          <div class="to-newest">
            <IconButton icon="down" label={texts.chat.newest} onClick={() => void this.scrollToNewest()} />
          </div>
        )}
      </div>
    );
  }

  #renderRow(at: number): JSX.Element | null {
    const [row, next] = this.props.rows.slice(at, at + 2);
    if (row === undefined) return null;
    return (
      <FeedRow
        key={row.key}
        row={row}
        endsRun={beginsRun(next)}
        feed={this.props}
        isActive={this.state.activeKey === row.key}
        isHighlighted={this.state.highlightedKey === row.key}
        isAway={at < this.#rendered.start || at >= this.#rendered.end}
        onJump={this.#jump}
      />
    );
  }

  #scrollToTarget(before: number | null): void {
    const { target, context } = this.props;
    if (target === null || target === before) return;
    context.app.store.set({ scrollTarget: null });
    void this.jumpTo(target);
  }

  async scrollToNewest(): Promise<void> {
    await this.#loader?.jumpToNewest();
    this.#shouldShowMarker = false;
    this.#layout.anchorToEnd();
    this.forceUpdate();
  }

  /** Scrolls to a message and highlights it; loads it first if necessary. */
  async jumpTo(sequence: number): Promise<void> {
    if ((await this.#loader?.jumpTo(sequence)) === false) return;
    const {
      context: { app },
      thread,
    } = this.props;
    const message = findMessage(selectOpen(app.store.state)?.window ?? emptyWindow, sequence);
    if (message !== null && !isShownIn(thread, message)) return navigate(app, routeToMessage(message));
    const key = `m${sequence}`;
    this.#shouldShowMarker = false;
    this.#layout.anchorTo(key, this.#height / 3);
    this.#focusKey = key;
    this.#clickedKey = key;
    this.setState({ highlightedKey: key });
  }

  scrollToMarker(): void {
    if (this.#layout.heights.indexOf('unread') < 0) return;
    this.#layout.anchorTo('unread', 40);
    this.forceUpdate();
  }

  /** Null for a thread, which is loaded as a whole. */
  get #loader(): MessageLoader | null {
    return this.props.thread === null ? this.props.context.app.chat.reader.messages : null;
  }

  readonly #jump = (sequence: number): void => void this.jumpTo(sequence);

  #setRows(rows: readonly Row[]): void {
    if (rows === this.#rows) return;
    const { marker } = this.props.conversation;
    const isExtended = this.#rows !== null && rows.at(-1)?.key !== this.#rows.at(-1)?.key;
    if (this.state.isAtEnd && this.#layout.isAtEnd(this.#height) && this.#focusKey === null) {
      if (stopsAtMarker(this.props)) this.#shouldShowMarker ||= marker !== this.#marker;
      else if (isExtended) this.#layout.anchorToEnd();
    }
    this.#marker = marker;
    if (marker === null) this.#shouldShowMarker = false;
    this.#rows = rows;
    this.#layout.heights.setKeys(rows.map(({ key }) => key));
    if (this.#shouldShowMarker && this.#layout.heights.indexOf('unread') >= 0) {
      this.#shouldShowMarker = false;
      this.#layout.anchorTo('unread', this.#height / 4);
    }
    this.#layoutRounds = 0;
  }

  /** After rendering: measures the rows and restores the scroll position. */
  #updateLayout(): void {
    const [box, list] = [this.#viewport.current, this.#list.current];
    if (box === null || list === null) return;
    if (box.clientHeight === 0) {
      // Hidden behind a thread: nothing can be measured or read.
      this.props.onAtEnd(false);
      return;
    }
    const { heights } = this.#layout;
    const { start, end } = this.#rendered;
    for (const [at, row] of list.querySelectorAll(':scope > :not(.is-away)').entries())
      heights.measure(start + at, row.getBoundingClientRect().height);
    setHeight(this.#after.current, heights.total - heights.offsetOf(end));
    const top = this.#layout.scrollTop(this.#height);
    const placement = { top, above: heights.offsetOf(start), isAtEnd: this.#layout.isAtEnd(this.#height) };
    this.#scroller.place(box, placement, (height) => setHeight(this.#before.current, height));
    this.#reportPosition();
    const wanted = this.#layout.range(this.#height);
    const isCovered = wanted.start >= start && wanted.end <= end;
    if (!isCovered && this.#layoutRounds < maxRounds) {
      this.#layoutRounds += 1;
      this.forceUpdate();
      return;
    }
    this.#layoutRounds = 0;
    this.#applyFocus();
    this.#loadMore();
  }

  /**
   * Returns whether the scroll position changed. Uses the current height of the element, because the browser also scrolls when the composer
   * shrinks, before the resize observer reports it.
   */
  #readScrollPosition(): boolean {
    const box = this.#viewport.current;
    if (box === null || box.clientHeight === 0 || this.#height === 0) return false;
    const scrollTop = this.#scroller.read(box);
    if (scrollTop === null) return false;
    const { hasNewer } = this.props.conversation.window;
    this.#layout.scrolled({ scrollTop, height: box.clientHeight }, isMessage, hasNewer);
    // The browser also scrolls when a row at the end shrinks, before that row is measured.
    if (!hasNewer && box.scrollHeight - box.scrollTop - box.clientHeight < 1) this.#layout.anchorToEnd();
    return true;
  }

  #scrolled(): void {
    if (!this.#readScrollPosition()) return;
    const wanted = this.#layout.range(this.#height);
    if (wanted.start < this.#rendered.start || wanted.end > this.#rendered.end) this.forceUpdate();
    else this.#loadMore();
    this.#reportPosition();
  }

  #resized(): void {
    const box = this.#viewport.current;
    if (box === null) return;
    if (box.clientWidth === this.#width && box.clientHeight === this.#height) {
      // Only rows have changed, which needs no rendering.
      this.#readScrollPosition();
      this.#updateLayout();
      return;
    }
    if (box.clientWidth !== this.#width) {
      this.#layout.heights.forget();
      this.#rows = null;
    }
    this.#width = box.clientWidth;
    this.#height = box.clientHeight;
    this.forceUpdate();
  }

  #loadMore(): void {
    const { conversation, rows } = this.props;
    const { start, end } = this.#layout.range(this.#height);
    if (conversation.window.hasOlder && start < nearRows) void this.#loader?.loadOlder();
    if (conversation.window.hasNewer && end > rows.length - nearRows) void this.#loader?.loadNewer();
  }

  #reportPosition(): void {
    const isAtEnd = this.#layout.isAtEnd(this.#height) && !this.props.conversation.window.hasNewer;
    // The list is about to move to the first unread message.
    this.props.onAtEnd(isAtEnd && !(this.#shouldShowMarker && this.props.isLoading));
    const marker = this.#layout.heights.indexOf('unread');
    const top = this.#layout.scrollTop(this.#height);
    const isMarkerAbove = marker >= 0 && this.#layout.heights.offsetOf(marker) < top - 8;
    if (isAtEnd === this.state.isAtEnd && isMarkerAbove === this.state.isMarkerAbove) return;
    this.setState({ isAtEnd, isMarkerAbove });
  }

  #activate(target: EventTarget | null): void {
    const activeKey = rowKeyAt(target);
    if (activeKey === this.state.activeKey) return;
    this.setState({ activeKey });
  }

  // ——— keyboard navigation

  #handleKey(event: KeyboardEvent): void {
    if (event.ctrlKey || event.altKey || event.metaKey || !(event.target instanceof Element)) return;
    const row = event.target.closest('[data-key]');
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (step !== undefined && (row === event.target || event.target === this.#viewport.current)) {
      event.preventDefault();
      this.#moveFocus(row?.getAttribute('data-key') ?? null, step);
      return;
    }
    if (event.key === 'End' && !(event.target instanceof HTMLMediaElement)) {
      // The browser would aim at the estimated end of the loaded messages.
      event.preventDefault();
      void this.scrollToNewest();
    }
    const sequence = Number(row?.getAttribute('data-sequence') ?? Number.NaN);
    const message = findMessage(this.props.conversation.window, sequence);
    // After a click or jump, letters go to the composer instead.
    if (message === null || row !== event.target || rowKeyAt(row) === this.#clickedKey) return;
    const { context, thread } = this.props;
    const action = actionsOn(context, { message, thread }).find(
      ({ key }) => key?.toLowerCase() === shortcutKey(event),
    );
    if (action === undefined) return;
    event.preventDefault();
    action.run();
  }

  #moveFocus(from: string | null, step: number): void {
    const { heights } = this.#layout;
    let row = from === null ? heights.count : heights.indexOf(from);
    if (from === null && step > 0) row = this.#layout.range(this.#height).start - 1;
    do row += step;
    while (row >= 0 && row < heights.count && !isMessage(heights.keyAt(row) ?? ''));
    const key = heights.keyAt(row);
    if (key === null && step > 0) findComposer(this.props.thread)?.focus();
    if (key === null) return;
    this.#clickedKey = null;
    this.#focusKey = key;
    if (row >= this.#rendered.start && row < this.#rendered.end) this.#applyFocus();
    else {
      this.#layout.anchorTo(key, this.#height / 2);
      this.forceUpdate();
    }
  }

  #applyFocus(): void {
    if (this.#focusKey === null) return;
    const row = this.#list.current?.querySelector(`[data-key="${this.#focusKey}"]`);
    if (!(row instanceof HTMLElement)) return;
    this.#focusKey = null;
    row.focus({ preventScroll: true });
    row.scrollIntoView({ block: 'nearest' });
  }
}

/** Missed messages must not scroll out of view. The exception is a visible window without focus, which the user may be watching. */
function stopsAtMarker({ thread, conversation: { marker, read } }: FeedProps): boolean {
  return thread === null && marker !== null && marker > read && (document.hidden || document.hasFocus());
}

function setHeight(element: HTMLElement | null, height: number): void {
  if (element !== null) element.style.height = `${Math.max(0, height)}px`;
}
