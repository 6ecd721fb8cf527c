/** Keeps the responses to look-ups by id, the registry's most frequent request, until its state changes. */
import type { CachedResponse } from '../../http/api';
import { SMALL_BODY_BYTES } from '../../http/api-exchange';
import type { RegistryAccess, RegistryAction } from '../registry/access';
import type { ApiResponse } from '../registry/api/http';
import { BoundedCache } from '../registry/cache';
import type { Schemas } from '../registry/schemas';

const BY_ID = /^\/schemas\/ids\/\d+(?:\?|$)/;
const NEEDS_CURRENT_STATE = /(?:fetchMaxId|includeSubjects)=(?!false)/;
const ENTRY_SIZE_BYTES = 400;
const DECISION_SIZE_BYTES = 64;

interface Decision {
  readonly action: RegistryAction;
  readonly subject: string | null;
  readonly isAllowed: boolean;
}

interface Entry extends CachedResponse {
  /** All that the route asked about its caller. */
  readonly decisions: readonly Decision[];
}

/** Adds each decision of `access` to the list. */
function recording(access: RegistryAccess, decisions: Decision[]): RegistryAccess {
  const recorded = (check: 'may' | 'sees') => (action: RegistryAction, subject: string | null) => {
    const isAllowed = access[check](action, subject);
    decisions.push({ action, subject, isAllowed });
    return isAllowed;
  };
  return { principal: access.principal, may: recorded('may'), sees: recorded('sees') };
}

const keyOf = (target: string, accept: string | undefined): string =>
  accept === undefined ? target : `${target} ${accept}`;

/** For GET requests. A response is reused for a caller whose current permissions lead to the same decisions. */
export class LookUpCache {
  readonly #registry: Pick<Schemas, 'state'>;
  #responses: BoundedCache<string, Entry>;
  #state: Schemas['state'] | null = null;
  #revision = -1;

  constructor(
    registry: Pick<Schemas, 'state'>,
    private readonly sizeBytesMax: number,
  ) {
    this.#responses = new BoundedCache(sizeBytesMax);
    this.#registry = registry;
  }

  find(target: string, accept: string | undefined, access: RegistryAccess): CachedResponse | undefined {
    const entry = this.#current().get(keyOf(target, accept));
    const holds = ({ action, isAllowed, subject }: Decision): boolean =>
      access.sees(action, subject) === isAllowed;
    return entry?.decisions.every(holds) ? entry : undefined;
  }

  /** Runs `handle`, and keeps its response if later requests may have the same. */
  async fill(
    target: string,
    accept: string | undefined,
    access: RegistryAccess,
    handle: (access: RegistryAccess) => Promise<ApiResponse>,
  ): Promise<ApiResponse> {
    if (!BY_ID.test(target) || NEEDS_CURRENT_STATE.test(target)) return handle(access);
    const responses = this.#current();
    const decisions: Decision[] = [];
    const response = await handle(recording(access, decisions));
    const { body, headers, status } = response;
    if (status !== 200 || !Array.isArray(body) || responses !== this.#current()) return response;
    const bytes = Buffer.from(body.join(''));
    if (bytes.length > SMALL_BODY_BYTES) return response;
    const key = keyOf(target, accept);
    const cached = {
      headers: [...Object.entries(headers).flat(), 'content-length', String(bytes.length)],
      bytes: bytes.toString('latin1'),
      decisions,
    };
    const sizeBytes = ENTRY_SIZE_BYTES + key.length + bytes.length + DECISION_SIZE_BYTES * decisions.length;
    responses.set(key, cached, sizeBytes);
    return response;
  }

  #current(): BoundedCache<string, Entry> {
    const { state } = this.#registry;
    if (state !== this.#state || state.revision !== this.#revision) {
      this.#responses = new BoundedCache(this.sizeBytesMax);
      this.#state = state;
      this.#revision = state.revision;
    }
    return this.#responses;
  }
}
