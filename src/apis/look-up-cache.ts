/** Keeps the responses to look-ups by id, the registry's most frequent request, until its state changes. */
import type { CachedResponse } from '../http/api';
import { SMALL_BODY_BYTES } from '../http/api-exchange';
import type { ApiResponse } from '../registry/api/http';
import { BoundedCache } from '../registry/cache';
import type { Schemas } from '../registry/schemas';

const BY_ID = /^\/schemas\/ids\/\d+(?:\?|$)/;
const NEEDS_CURRENT_STATE = /(?:fetchMaxId|includeSubjects)=(?!false)/;
const SIZE_BYTES_MAX = 32 * 1024 * 1024;
const ENTRY_SIZE_BYTES = 400;

const keyOf = (target: string, accept: string | undefined): string =>
  accept === undefined ? target : `${target} ${accept}`;

/** For GET requests of callers who may read everything. */
export class LookUpCache {
  readonly #registry: Pick<Schemas, 'state'>;
  #responses = new BoundedCache<string, CachedResponse>(SIZE_BYTES_MAX);
  #state: Schemas['state'] | null = null;
  #revision = -1;

  constructor(registry: Pick<Schemas, 'state'>) {
    this.#registry = registry;
  }

  find(target: string, accept: string | undefined): CachedResponse | undefined {
    return this.#current().get(keyOf(target, accept));
  }

  /** Runs `handle`, and keeps its response if later requests may have the same. */
  async fill(
    target: string,
    accept: string | undefined,
    handle: () => Promise<ApiResponse>,
  ): Promise<ApiResponse> {
    if (!BY_ID.test(target) || NEEDS_CURRENT_STATE.test(target)) return handle();
    const responses = this.#current();
    const response = await handle();
    const { body, headers, status } = response;
    if (status !== 200 || !Array.isArray(body) || responses !== this.#current()) return response;
    const bytes = Buffer.from(body.join(''));
    if (bytes.length > SMALL_BODY_BYTES) return response;
    const key = keyOf(target, accept);
    const cached = {
      headers: [...Object.entries(headers).flat(), 'content-length', String(bytes.length)],
      bytes: bytes.toString('latin1'),
    };
    responses.set(key, cached, ENTRY_SIZE_BYTES + key.length + bytes.length);
    return response;
  }

  #current(): BoundedCache<string, CachedResponse> {
    const { state } = this.#registry;
    if (state !== this.#state || state.revision !== this.#revision) {
      this.#responses = new BoundedCache(SIZE_BYTES_MAX);
      this.#state = state;
      this.#revision = state.revision;
    }
    return this.#responses;
  }
}
