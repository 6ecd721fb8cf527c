/** Requests and responses as values. */
import type { MemoryAccount } from '../../../http/memory';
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
  /** For lists. The caller runs the handler within `retrying`, so only requests that change nothing have it. */
  readonly memory?: Pick<MemoryAccount, 'chargeListing'> | undefined;
}

export interface ApiResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** The listener omits it for HEAD. One piece, except for long lists: yield to the event loop between pieces. */
  readonly body: Iterable<string>;
  /** See `cause` in http/api.ts. */
  readonly cause?: 'invalid-schema';
}
