/** Maps the ids and epochs that the broker issued in a recording to those that it issues in the replay. */
import { zeroUuid } from '../../../protocol';
import type { IssuedValues } from './lines';
import type { Translate } from './readable';

/** They are replayed as unknown: leader epochs do not repeat after `reset` or `restore`. */
const LEADER_EPOCHS: ReadonlySet<string> = new Set([
  'committedLeaderEpoch',
  'currentLeaderEpoch',
  'lastFetchedEpoch',
]);
/** Requests and responses have different names for it. */
const GROUP_EPOCHS: ReadonlySet<string> = new Set([
  'generationId',
  'generationIdOrMemberEpoch',
  'memberEpoch',
]);

export class Renamed {
  readonly #values = new Map<string, unknown>();
  /** An epoch belongs to its producer id, which precedes it in every message and batch. */
  #producerId: unknown = null;

  readonly translate: Translate = (field, value) =>
    LEADER_EPOCHS.has(field) ? -1 : (this.#values.get(this.#keyOf(field, value)) ?? value);

  learn(recorded: IssuedValues, replayed: IssuedValues): void {
    for (const [name, value] of Object.entries(recorded)) {
      const field = name.split(' ')[0]!;
      const key = this.#keyOf(field, value);
      // The first producer id and epoch are 0. Otherwise 0, like -1 and '', stands for none.
      const isNone =
        value === '' || value === zeroUuid || value === -1 || (value === 0 && !field.startsWith('producer'));
      if (replayed[name] !== undefined && !isNone) this.#values.set(key, replayed[name]);
    }
  }

  #keyOf(field: string, value: unknown): string {
    if (field === 'producerId') this.#producerId = value;
    if (field === 'producerEpoch') return `${field} ${this.#producerId} ${value}`;
    return `${GROUP_EPOCHS.has(field) ? 'groupEpoch' : field} ${value}`;
  }
}
