/** Changes of the connection and the session, for information: none of them ends a request. */
export type Status =
  | { readonly kind: 'connecting'; readonly host: string; readonly port: number }
  /** `planned`: the client moved without a failure, to the leader or away from a node that shuts down. */
  | {
      readonly kind: 'connected';
      readonly node: number;
      readonly leader: number | null;
      readonly planned: boolean;
    }
  /** The session continues, still logged in. Follows `connected`. */
  | { readonly kind: 'resumed'; readonly node: number; readonly user: string }
  | { readonly kind: 'leader'; readonly leader: number }
  /** The connected node knows no leader. */
  | { readonly kind: 'electing' }
  /** The connection in use broke or timed out. `silentMs`: for how long it had been silent, if that was noticed first. */
  | { readonly kind: 'down'; readonly node: number; readonly reason: string; readonly silentMs?: number }
  /** Every known node failed since the last connection. Reported once until the next connection. */
  | { readonly kind: 'unreachable'; readonly reason: string }
  /** The session is gone and the user logged out; its unanswered changes ended as unknown. */
  | { readonly kind: 'session-lost'; readonly reason: 'expired' | 'ended' }
  /** The access token is invalid: the client is not logged in and does not try the token again. */
  | { readonly kind: 'token-refused'; readonly text: string }
  | { readonly kind: 'closed' };

export type StatusListener = (status: Status) => void;
