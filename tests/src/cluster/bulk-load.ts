/** A bulk load and a light one on a simulated link with a limited rate. */
import type { RaftMessage } from '../../../src/cluster/types';
import { Cluster, key, type LinkedNode, limits } from './rig';

export interface BulkLoad {
  readonly megabits: number;
  readonly roundTripMs: number;
  readonly batchBytes: number;
  readonly partitionCount?: number;
  /** The size of the light partition's batches. */
  readonly lightBytes?: number;
  /** The load flows in both directions. */
  readonly isMutual?: boolean;
  /** Each process reads its sockets only once in this time. */
  readonly turnMs?: number;
  /** The rate of the link during the first quarter of the warm-up. */
  readonly megabitsBefore?: number;
  /** Of the warm-up, and of the measurement. */
  readonly durationMs?: number;
}

export interface BulkOutcome {
  /** The share of the link's rate that was used, in the slower direction. */
  readonly utilization: number;
  /** The longest time from a light batch to the next one that the peer sends in response. */
  readonly waitMs: number;
}

const LIGHT_PARTITION = 0;
const BATCHES_IN_FLIGHT = 4;

/** An append whose term numbers it within its partition. */
export function sendBatch(
  from: LinkedNode,
  to: LinkedNode,
  partition: number,
  term: number,
  bytes: Buffer,
): void {
  const entries = [
    { index: 1, term, kind: 0, baseOffset: 0, nextOffset: 1, maxTimestamp: -1, bytes } as const,
  ];
  const append = {
    kind: 'append',
    term,
    previousIndex: 0,
    previousTerm: 0,
    commitIndex: 0,
    entries,
  } as const;
  from.links.send({ ...key, partition }, { ...append, from: from.links.self, to: to.links.self });
}

/** @throws if the contact ends, or if a batch arrives changed or out of order. */
export function runBulkLoad(load: BulkLoad, seed = 1): BulkOutcome {
  const { batchBytes, durationMs = 2_000, megabits, partitionCount = 12, roundTripMs, turnMs } = load;
  const batch = Buffer.alloc(batchBytes, 'thirteen byte');
  const light = Buffer.alloc(load.lightBytes ?? 100);
  const lastTerms = new Map<string, number>();
  let lightSentMs = 0;
  let waitMs = 0;
  const onMessage = (node: LinkedNode, partition: number, message: RaftMessage): void => {
    const other = node === one ? two : one;
    if (partition === LIGHT_PARTITION) {
      if (node === one)
        [waitMs, lightSentMs] = [Math.max(waitMs, scheduler.nowMs - lightSentMs), scheduler.nowMs];
      return sendBatch(node, other, partition, 1, light);
    }
    const name = `partition ${partition} of node ${node.nodeId}`;
    const isNext = message.term === (lastTerms.get(name) ?? 0) + 1;
    if (!isNext || message.kind !== 'append' || !batch.equals(message.entries[0]!.bytes))
      throw new Error(`${name} has received a wrong batch`);
    lastTerms.set(name, message.term);
    sendBatch(other, node, partition, message.term + BATCHES_IN_FLIGHT, batch);
  };
  const cluster: Cluster = new Cluster(seed, [1, 2], (node) => ({
    limits: { ...limits, unsentSizeBytesMax: 256 << 20 },
    listener: {
      onMessage: ({ partition }, message) => onMessage(node, partition, message),
      onPeerUp() {},
      onPeerDown() {
        throw new Error('the contact has ended');
      },
    },
  }));
  const [one, two] = cluster.nodes as [LinkedNode, LinkedNode];
  const { network, scheduler } = cluster.world;
  const shape = (rate: number): void => {
    const link = { bytesPerSecond: rate * 125_000, delayMs: roundTripMs / 2, bufferSizeBytes: 64 << 20 };
    network.shape(one.address, two.address, link);
    network.shape(two.address, one.address, link);
  };
  shape(load.megabitsBefore ?? megabits);
  cluster.advance(1_000);
  if (turnMs !== undefined) for (const node of cluster.nodes) takeLongTurns(node, turnMs);
  for (let term = 1; term <= BATCHES_IN_FLIGHT; term++) {
    for (let partition = 1; partition <= partitionCount; partition++) {
      sendBatch(one, two, partition, term, batch);
      if (load.isMutual) sendBatch(two, one, partition, term, batch);
    }
  }
  sendBatch(one, two, LIGHT_PARTITION, 1, light);
  cluster.advance(durationMs / 4);
  shape(megabits);
  cluster.advance((3 * durationMs) / 4);
  const traffic = (load.isMutual ? [one, two] : [two]).map(({ links }) => links.traffic);
  const before = traffic.map(({ bytesIn }) => bytesIn);
  waitMs = 0;
  cluster.advance(durationMs);
  const sizeBytes = Math.min(...traffic.map(({ bytesIn }, at) => bytesIn - before[at]!));
  return {
    utilization: sizeBytes / (megabits * 125 * durationMs),
    waitMs: Math.max(waitMs, scheduler.nowMs - lightSentMs),
  };
}

function takeLongTurns(node: LinkedNode, turnMs: number): void {
  const { random, scheduler } = node.cluster.world;
  const { lifetime } = node.machine.disk;
  const durationMs = turnMs / 2 + random.below(turnMs);
  lifetime.freezeUntil(scheduler.nowMs + durationMs);
  scheduler.after(durationMs + 0.01, lifetime, () => takeLongTurns(node, turnMs));
}
