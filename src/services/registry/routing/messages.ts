/** Requests and responses as values. */
import type { RegistryAccess } from '../access';
import type { OnRejected } from '../schemas';

export interface ApiRequest {
  readonly method: string;
  /** Path and query, as sent. */
  readonly target: string;
  /** With lower-case names, as in Node's `IncomingMessage`. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** Handlers call it after they have checked their permissions. See `body` in http/api.ts. */
  body(denial: Error | null): Promise<Buffer>;
  readonly access: RegistryAccess;
  readonly onRejected?: OnRejected;
}

export interface ApiResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** The listener omits it for HEAD. One piece, except for long lists: yield to the event loop between pieces. */
  readonly body: Iterable<string>;
}
