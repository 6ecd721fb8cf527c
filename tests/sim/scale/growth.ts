/** The costs of a cluster in each phase of a run, and how fast they may grow with the number of brokers. */
import type { Blocks } from '../../bench/age/work';

/** `degree` 0: the cost must not grow. 1: it may grow in proportion to the number of a broker's peers. */
export const PHASES = {
  // Every broker learns the replicas and the leader of every partition.
  create: { title: 'creating the partitions, per broker', degree: 1 },
  // Every broker watches every other one.
  idle: { title: 'idle, per broker and second', degree: 1 },
  write: { title: 'writing, per record', degree: 0 },
  // A broker that has written announces a generation of its directory, however many records there were.
  announce: { title: 'after the writes, per broker', degree: 1 },
  // Every broker announces its new leaderships to every other one.
  failover: { title: 'failover, per broker', degree: 1 },
  describe: { title: 'Metadata while a broker is down, per partition', degree: 0 },
  restart: { title: 'return of that broker, per broker', degree: 1 },
} as const;
export type Phase = keyof typeof PHASES;

export interface Cost {
  /** The frames and bytes that brokers have sent to each other. */
  readonly messages: number;
  readonly bytes: number;
  readonly blocks: Blocks;
}

export interface Sample {
  readonly brokerCount: number;
  readonly cost: Cost;
}

/** Allows for batching, which varies with the number of links. */
const TOLERANCE = 1.3;

export const workOf = ({ blocks }: Cost): number => [...blocks.values()].reduce((sum, one) => sum + one, 0);

/** Describes each count that has grown faster than `degree` allows. */
export function excessiveGrowth(degree: number, small: Sample, large: Sample): string[] {
  const factorMax = TOLERANCE * ((large.brokerCount - 1) / (small.brokerCount - 1)) ** degree;
  const counts: [name: string, before: number, after: number][] = [
    ['messages', small.cost.messages, large.cost.messages],
    ['bytes', small.cost.bytes, large.cost.bytes],
    ['work', workOf(small.cost), workOf(large.cost)],
  ];
  return counts
    .filter(([, before, after]) => after > factorMax * before)
    .map(
      ([name, before, after]) =>
        `${name} grew from ${before.toFixed(1)} with ${small.brokerCount} brokers to ${after.toFixed(1)} with ${large.brokerCount}, but the limit is ${(factorMax * before).toFixed(1)}`,
    );
}
