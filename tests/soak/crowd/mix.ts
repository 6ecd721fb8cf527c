/** Draws the clients of a crowd. */
import type { SeededRandom } from '../../sim/random';
import { LIBRARIES, type Library } from './clients';

export const TOPICS = {
  events: { partitions: 6, config: {} },
  backlog: { partitions: 48, config: {} },
  wide: { partitions: 1000, config: {} },
  large: { partitions: 2, config: { 'max.message.bytes': '8000000' } },
  compacted: { partitions: 1, config: { 'cleanup.policy': 'compact', 'segment.bytes': '1048576' } },
  // Has no consumers, so that hundreds of producers can write to it at once.
  audit: { partitions: 12, config: {} },
} as const;

export type Topic = keyof typeof TOPICS;

export interface ClientKind {
  readonly library: Library;
  readonly hasTls: boolean;
  readonly topic: Topic;
  readonly pauses?: boolean;
}

export class Mix {
  readonly tlsShare: number;
  /** One library occurs several times. */
  readonly #libraries: readonly Library[];

  constructor(private readonly random: SeededRandom) {
    this.tlsShare = random.pick([0.3, 0.6, 0.95]);
    this.#libraries = [...LIBRARIES, ...Array<Library>(random.between(1, 3)).fill(random.pick(LIBRARIES))];
  }

  client(topic: Topic): ClientKind {
    return { library: this.random.pick(this.#libraries), hasTls: this.random.chance(this.tlsShare), topic };
  }

  /** Those of `backlog` catch up, and the others tail their topics. */
  consumers(count: number): readonly ClientKind[] {
    const some = (topic: Topic, percentMin: number, percentMax: number): ClientKind[] => {
      const length = Math.ceil((count * this.random.between(percentMin, percentMax)) / 100);
      return Array.from({ length }, () => this.client(topic));
    };
    const paused = [...some('events', 2, 8), ...some('large', 1, 2)];
    const kinds = [
      ...paused.map((kind) => ({ ...kind, pauses: true })),
      ...some('backlog', 10, 25),
      ...some('wide', 3, 10),
      ...some('large', 3, 8),
    ];
    while (kinds.length < count) kinds.push(this.client('events'));
    return kinds;
  }
}
