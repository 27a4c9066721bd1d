/** The part of the package that tests use; it has no types of its own. */
declare module 'irc-framework' {
  export interface MessageEvent {
    readonly type: 'privmsg' | 'notice' | 'action';
    readonly nick: string;
    readonly target: string;
    readonly message: string;
    readonly tags: Readonly<Record<string, string>>;
  }

  export class Client {
    connect(options: object): void;
    on(event: 'message', listener: (event: MessageEvent) => void): void;
    on(
      event: 'registered' | 'join' | 'part' | 'quit' | 'away',
      listener: (event: { readonly nick: string; readonly channel?: string }) => void,
    ): void;
    on(event: 'close', listener: () => void): void;
    join(channel: string): void;
    say(target: string, text: string): void;
    action(target: string, text: string): void;
    quit(): void;
  }
}
