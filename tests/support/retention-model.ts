/** The rules of docs/operate/disk-space.md for one broker whose topics each have one record, and are created without settings. */
import type { SeededRandom } from '../sim/random';
import { DAY_MS } from './aged-records';

type Values = Readonly<Record<string, string>>;

export interface Written {
  readonly days?: number | undefined;
  readonly policy?: string | undefined;
}

export const AGES_DAYS = [3, 20, 90];

const TIMES: readonly (readonly [Values, days: number])[] = [
  [{ 'log.retention.ms': '-1', 'log.retention.hours': '168' }, Infinity],
  [{ 'log.retention.ms': '-1', 'log.retention.hours': '24' }, Infinity],
  [{ 'log.retention.hours': '-1' }, Infinity],
  [{ 'log.retention.minutes': '43200' }, 30],
  [{ 'log.retention.hours': '168' }, 7],
  [{ 'log.retention.hours': '24' }, 1],
  [{ 'log.retention.ms': `${DAY_MS}`, 'log.retention.hours': '-1' }, 1],
];

export function drawConfiguration(random: SeededRandom): { settings: Values; written: Written } {
  const time = random.pick([undefined, random.pick(TIMES)]);
  const policy = random.pick([
    undefined,
    random.pick(['compact', 'compact', 'delete', 'compact,delete', '']),
  ]);
  const settings = { ...time?.[0], ...(policy !== undefined && { 'log.cleanup.policy': policy }) };
  return { settings, written: { days: time?.[1], policy } };
}

interface Topic {
  readonly ageDays: number;
  isKept: boolean;
  keepsTime: boolean;
  keepsPolicy: boolean;
  /** On request, an export makes a hold the topic's own setting. */
  own?: Written;
}

export class RetentionModel {
  readonly topics = new Map<string, Topic>();
  dynamic: Written = {};
  #file: Written = {};
  #lastDays: number | undefined;
  #isUnknown = false;

  create(name: string, ageDays: number): void {
    this.topics.set(name, { ageDays, isKept: true, keepsTime: false, keepsPolicy: false });
  }

  start(file: Written): void {
    const hasLostPolicy = file.policy === undefined && this.#file.policy?.includes('delete') === false;
    this.#file = file;
    this.#lastDays = file.days ?? this.#lastDays;
    const mayGuess = this.#isUnknown && (this.dynamic.days ?? this.#lastDays) === undefined;
    this.#isUnknown = false;
    for (const topic of this.topics.values()) {
      topic.keepsPolicy = file.policy === undefined && (topic.keepsPolicy || hasLostPolicy);
      const isOld =
        topic.isKept &&
        topic.own?.days === undefined &&
        topic.ageDays > 8 &&
        (topic.own?.policy ?? this.dynamic.policy ?? file.policy ?? 'delete').includes('delete') &&
        !topic.keepsPolicy;
      topic.keepsTime = file.days === undefined && (topic.keepsTime || (mayGuess && isOld));
    }
  }

  get isExportAsking(): boolean {
    const { days, policy } = this.dynamic;
    return this.topics
      .values()
      .some(
        (topic) => (topic.keepsTime && days === undefined) || (topic.keepsPolicy && policy === undefined),
      );
  }

  /** The export makes dynamic settings of the values that keep more. */
  exportAndImport(keepsHolds: boolean): void {
    const { policy } = this.#file;
    for (const topic of this.topics.values()) {
      topic.own = {
        ...topic.own,
        ...(keepsHolds && topic.keepsTime && this.dynamic.days === undefined && { days: Infinity }),
        ...(keepsHolds && topic.keepsPolicy && this.dynamic.policy === undefined && { policy: '' }),
      };
      topic.keepsTime = topic.keepsPolicy = false;
    }
    this.dynamic = {
      days: this.dynamic.days ?? ((this.#lastDays ?? 0) > 7 ? this.#lastDays : undefined),
      policy: this.dynamic.policy ?? (policy?.includes('delete') === false ? policy : undefined),
    };
    [this.#file, this.#lastDays, this.#isUnknown] = [{}, undefined, true];
  }

  /** Applies the retention. Returns a line for each topic. */
  expire(): string[] {
    return Array.from(this.topics, ([name, topic]) => {
      const absentDays = topic.keepsTime ? Infinity : Math.max(7, this.#lastDays ?? 7);
      const days = topic.own?.days ?? this.dynamic.days ?? this.#file.days ?? absentDays;
      const policy =
        topic.own?.policy ?? this.dynamic.policy ?? this.#file.policy ?? (topic.keepsPolicy ? '' : 'delete');
      if (policy.includes('delete') && topic.ageDays > days) topic.isKept = false;
      return topicLine(name, days === Infinity ? -1 : days * DAY_MS, policy, topic.isKept);
    });
  }
}

export const topicLine = (
  name: string,
  retentionMs: number | string,
  policy: string,
  isKept: boolean,
): string => `${name}: retention.ms=${retentionMs} cleanup.policy=${policy} ${isKept ? 'kept' : 'deleted'}`;
