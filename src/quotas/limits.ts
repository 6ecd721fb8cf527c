/** Resolves which quota of one type applies to a client. */
import { entityKey, type QuotaImage } from './entity';

export interface QuotaClient {
  readonly user: string;
  /** '' if the client has no id; then only user quotas apply. */
  readonly clientId: string;
}

/** A limit, and the user and client id whose usage counts towards it. */
export interface Limit extends QuotaClient {
  readonly perSecond: number;
}

/** How a quota matches one entity type: by the client's own name, by the default, or not at all. */
type Part = 'own' | 'default' | 'none';

/** Kafka's precedence: the first level with a quota applies, even if a later one is lower. */
const levels: readonly (readonly [user: Part, clientId: Part])[] = [
  ['own', 'own'],
  ['own', 'default'],
  ['own', 'none'],
  ['default', 'own'],
  ['default', 'default'],
  ['default', 'none'],
  ['none', 'own'],
  ['none', 'default'],
];

const partOf = (name: string | null | undefined): Part =>
  name === undefined ? 'none' : name === null ? 'default' : 'own';
const nameOf = (part: Part, own: string): string | null | undefined =>
  part === 'own' ? own : part === 'default' ? null : undefined;

export class Limits {
  readonly #byKey = new Map<string, number>();
  readonly #name: string;
  /** The number of quotas on each level. */
  readonly #counts = new Map<string, number>();
  /** The levels that have any quota. Most clusters use one or two. */
  #levels: typeof levels = [];

  constructor(quotas: Iterable<QuotaImage>, name: string) {
    this.#name = name;
    for (const quota of quotas) this.update(quota);
  }

  /** Replaces the quota of one entity. */
  update({ entity, values }: QuotaImage): void {
    if (entity.ip !== undefined) return;
    const key = entityKey(entity);
    const perSecond = values.get(this.#name);
    const sizeBefore = this.#byKey.size;
    if (perSecond === undefined) this.#byKey.delete(key);
    else this.#byKey.set(key, perSecond);
    if (this.#byKey.size === sizeBefore) return;
    const level = `${partOf(entity.user)} ${partOf(entity['client-id'])}`;
    this.#counts.set(level, (this.#counts.get(level) ?? 0) + this.#byKey.size - sizeBefore);
    this.#levels = levels.filter(([user, clientId]) => (this.#counts.get(`${user} ${clientId}`) ?? 0) > 0);
  }

  get isEmpty(): boolean {
    return this.#byKey.size === 0;
  }

  /** null: the client has no limit. */
  find({ clientId, user }: QuotaClient): Limit | null {
    for (const [ofUser, ofClient] of this.#levels) {
      if (clientId === '' && ofClient !== 'none') continue;
      const entity = { user: nameOf(ofUser, user), 'client-id': nameOf(ofClient, clientId) };
      const perSecond = this.#byKey.get(entityKey(entity));
      if (perSecond === undefined) continue;
      return {
        perSecond,
        user: ofUser === 'none' ? '' : user,
        clientId: ofClient === 'none' ? '' : clientId,
      };
    }
    return null;
  }
}
