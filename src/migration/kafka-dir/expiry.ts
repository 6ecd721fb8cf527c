/** Finds topics whose records a broker would delete at once, although the user has stated no retention for them. */
import { defaultRetention, RETENTION_TIME } from '../../config/retention-settings';
import { expiresByDefault } from '../../metadata/stated-retention';
import { isInternalTopicName } from '../../metadata/topic-names';
import { someOf } from './errors';

type Settings = ReadonlyMap<string, string>;

export class ExpiringTopics {
  readonly #ofBroker: Settings;
  readonly #nowMs: number;
  readonly #names = new Set<string>();
  /** The oldest timestamp of these topics. */
  oldestTimestamp = Number.POSITIVE_INFINITY;

  /** @param ofBroker  The stated settings of the broker that gets the data, as far as they are known. */
  constructor(ofBroker: Settings, nowMs: number) {
    this.#ofBroker = ofBroker;
    this.#nowMs = nowMs;
  }

  /** @param timestamp  The largest one in the first segment of a partition. */
  note(topic: string, configs: Settings, timestamp: number): void {
    if (this.#nowMs - timestamp <= Number(defaultRetention(RETENTION_TIME))) return;
    if (!expiresByDefault({ configs, isInternal: isInternalTopicName(topic) }, this.#ofBroker)) return;
    this.#names.add(topic);
    this.oldestTimestamp = Math.min(this.oldestTimestamp, timestamp);
  }

  /** The start of a message; null if no topic is affected. */
  get finding(): string | null {
    if (this.#names.size === 0) return null;
    return `Records of ${someOf([...this.#names].sort())} are older than the default retention of seven days`;
  }
}
