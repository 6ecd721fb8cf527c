/** Keeps the responses to look-ups by id, the registry's most frequent request, until its state changes. */
import type { ApiResponse } from '../registry/api/http';
import { BoundedCache } from '../registry/cache';
import type { Schemas } from '../registry/schemas';

const BY_ID = /^\/schemas\/ids\/\d+(?:\?|$)/;
const LENGTH_MAX = 16 * 1024 * 1024;
const ENTRY_LENGTH = 300;

export class LookUpCache {
  readonly #registry: Pick<Schemas, 'state'>;
  #responses = new BoundedCache<string, ApiResponse>(LENGTH_MAX);
  #state: Schemas['state'] | null = null;
  #revision = -1;

  constructor(registry: Pick<Schemas, 'state'>) {
    this.#registry = registry;
  }

  /** For a GET request of a caller who may read everything. */
  respond(
    target: string,
    accept: string | undefined,
    handle: () => Promise<ApiResponse>,
  ): ApiResponse | Promise<ApiResponse> {
    // The highest id must be current.
    if (!BY_ID.test(target) || /fetchMaxId=(?!false)/.test(target)) return handle();
    const responses = this.#current();
    const key = accept === undefined ? target : `${target} ${accept}`;
    return (
      responses.get(key) ??
      handle().then((response) => {
        const { body, status } = response;
        if (status === 200 && Array.isArray(body) && responses === this.#current())
          responses.set(key, response, ENTRY_LENGTH + key.length + body.join('').length);
        return response;
      })
    );
  }

  #current(): BoundedCache<string, ApiResponse> {
    const { state } = this.#registry;
    if (state !== this.#state || state.revision !== this.#revision) {
      this.#responses = new BoundedCache(LENGTH_MAX);
      this.#state = state;
      this.#revision = state.revision;
    }
    return this.#responses;
  }
}
