/**
 * Checks state that no client can see: which replicas lead, and whether the positions
 * of each replica are plausible.
 */
import { renderMembership } from '../../../raft';
import type { RunningBroker } from '../../../src/broker/broker';
import { isInternalTopicName } from '../../../src/metadata/topic-names';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import type { Partition } from '../../../src/partition/types';
import { EntryKind } from '../../../storage';
import { check } from '../violation';
import type { SimulatedNode } from './node';

const TAIL_ENTRIES = 12;

interface Seen {
  highWatermark: number;
  leaderEpoch: number;
}

export class InsideCheck {
  elections = 0;
  /** Node by partition and epoch, over the whole run. */
  readonly #leaders = new Map<string, number>();
  /** By replica object, which lives as long as its process at most. */
  readonly #seen = new WeakMap<Partition, Seen>();
  /** The last entry that a replica counted while it could cache writes; null while it still can. */
  readonly #cachedUpTo = new WeakMap<Partition, number | null>();
  readonly #watchedBrokers = new WeakSet<RunningBroker>();
  /** Found within an event of a broker, which must not be interrupted. */
  #violation: string | null = null;

  look(nodes: readonly SimulatedNode[]): void {
    check(this.#violation === null, () => this.#violation!);
    for (const { broker } of nodes) {
      if (broker === null) continue;
      if (!this.#watchedBrokers.has(broker)) this.#watchAcknowledgements(broker);
      for (const partition of broker.services.partitions.all()) this.#check(broker, partition);
    }
  }

  #check({ clusterId, nodeId }: RunningBroker, partition: Partition): void {
    // Its log is being exchanged or was dropped for a copy, and no client is served from it.
    const { log, membership } = partition as PartitionReplica;
    if ((membership.member?.isPaused !== false || log.isDropped) && partition.checkReplica(-1) !== 0) return;
    checkTransactions(nodeId, partition as PartitionReplica);
    this.#checkStored(nodeId, partition as PartitionReplica);
    if (partition.isLeader) checkTail(nodeId, partition as PartitionReplica);
    const { endOffset, highWatermark, leaderEpoch, startOffset } = partition;
    const seen = this.#seen.get(partition);
    if (seen === undefined) {
      this.#seen.set(partition, { highWatermark, leaderEpoch });
      this.#watchPlacing(nodeId, partition as PartitionReplica);
      if (isInternalTopicName(partition.topicName)) this.#watchDeletions(partition as PartitionReplica);
    } else {
      const words = (): string =>
        `${partition.topicName}-${partition.index} on node ${nodeId}: from ${startOffset} to ${highWatermark} of ${endOffset} in epoch ${leaderEpoch}, before to ${seen.highWatermark} in epoch ${seen.leaderEpoch}`;
      check(startOffset <= highWatermark && highWatermark <= endOffset, () => `bounds: ${words()}`);
      check(
        highWatermark >= seen.highWatermark && leaderEpoch >= seen.leaderEpoch,
        () => `monotonic: ${words()}`,
      );
      if (seen.leaderEpoch === leaderEpoch && seen.highWatermark === highWatermark) return;
      seen.highWatermark = highWatermark;
      seen.leaderEpoch = leaderEpoch;
    }
    if (partition.isLeader) this.#leads(clusterId, nodeId, partition);
  }

  /** Clients notice that a replicated partition acknowledges from memory only if a majority of its replicas crash at once. */
  #checkStored(nodeId: number, replica: PartitionReplica): void {
    const { config, log, name, replicas } = replica;
    // What was cached before a move began still counts until its fsync, but nothing is added to it.
    if (replicas.length === 1 && config.writeCaching !== null) this.#cachedUpTo.set(replica, null);
    else if (this.#cachedUpTo.get(replica) === null) this.#cachedUpTo.set(replica, log.storedIndex);
    else
      check(
        log.storedIndex <= Math.max(log.durableIndex, this.#cachedUpTo.get(replica) ?? 0),
        () =>
          `durable: entry ${log.storedIndex} of ${name} counts as stored on node ${nodeId} before its fsync`,
      );
  }

  /** An early acknowledgement loses a record only if a majority loses power within the time of an fsync. */
  #watchAcknowledgements(broker: RunningBroker): void {
    this.#watchedBrokers.add(broker);
    const { nodeId, peers, services } = broker;
    if (peers == null) return;
    const send = peers.send.bind(peers);
    peers.send = (key, message) => {
      if (message.kind === 'append-accepted') {
        const replica = services.partitions.get(key.topicId, key.partition) as PartitionReplica | undefined;
        // In a later term, the log may have been truncated since.
        if (replica?.membership?.node?.term === message.term && replica.log.durableIndex < message.matchIndex)
          this.#violation ??= `durable: node ${nodeId} acknowledges entry ${message.matchIndex} of ${replica.name} before its fsync`;
      }
      send(key, message);
    };
  }

  /** A step that overtakes the one before it in the journal tears a transaction, but only if the power fails just then. */
  #watchPlacing(nodeId: number, replica: PartitionReplica): void {
    const whenPlaced = replica.whenPlaced.bind(replica);
    replica.whenPlaced = (go) => {
      const { lastIndex } = replica.membership.node!;
      whenPlaced(() => {
        if (replica.log.placedIndex < lastIndex)
          this.#violation ??= `atomic: node ${nodeId} goes on before entry ${lastIndex} of ${replica.name} is in the order of its journal`;
        go();
      });
    };
  }

  /** A coordinator misses deleted records only when it replays its log. */
  #watchDeletions(replica: PartitionReplica): void {
    const onDeleting = replica.onDeleting.bind(replica);
    replica.onDeleting = (rule, endOffset) => {
      if (rule === 'cap')
        this.#violation ??= `log-start: the size cap has deleted ${replica.name} up to offset ${endOffset}`;
      onDeleting(rule, endOffset);
    };
  }

  #leads(clusterId: string, nodeId: number, { index, leaderEpoch, topicId, topicName }: Partition): void {
    const key = `${clusterId}/${topicId}/${index}/${leaderEpoch}`;
    const other = this.#leaders.get(key);
    if (other === nodeId) return;
    check(
      other === undefined,
      () => `one-leader: nodes ${other} and ${nodeId} lead ${topicName}-${index} in epoch ${leaderEpoch}`,
    );
    this.#leaders.set(key, nodeId);
    this.elections++;
  }
}

/** Compaction may remove a wrong entry of the list, together with the records that it hides, before any client reads them. */
function checkTransactions(nodeId: number, { name, producers }: PartitionReplica): void {
  let markerOffset = -1;
  for (const { firstOffset, lastOffset } of producers.inspect().aborted) {
    check(
      firstOffset < lastOffset && markerOffset < lastOffset,
      () =>
        `atomic: ${name} on node ${nodeId} lists an abort from ${firstOffset} to ${lastOffset}, after one at ${markerOffset}`,
    );
    markerOffset = lastOffset;
  }
}

/** A leader may send the entries in its memory at any time, so their buffers must not have been released. */
function checkTail(nodeId: number, { membership, name }: PartitionReplica): void {
  const log = membership.member?.node.state.log;
  if (log === undefined) return;
  for (let index = log.lastIndex; index > log.lastIndex - TAIL_ENTRIES; index--) {
    const entry = log.tailFrom(index, 0)?.[0];
    if (entry === undefined) return;
    check(
      entry.kind !== EntryKind.batch || entry.bytes.readUInt32BE(4) === entry.baseOffset % 2 ** 32,
      () => `unchanged: entry ${index} of ${name} was overwritten in the memory of node ${nodeId}`,
    );
  }
}

/** One line about the state of every replica, for runs in which something does not end. */
export function describeReplicas(nodes: readonly SimulatedNode[]): readonly string[] {
  const lines: string[] = [];
  for (const { broker, plan } of nodes) {
    if (broker === null) {
      lines.push(`node ${plan.nodeId} does not serve`);
      continue;
    }
    for (const partition of broker.services.partitions.all()) {
      const replica = partition as PartitionReplica;
      const { leaderEpoch, log } = replica;
      const { awaitsRepair, member } = replica.membership;
      const name = `${replica.name} on node ${plan.nodeId}`;
      if (member === null) {
        lines.push(`${name}: ${awaitsRepair ? 'awaits its repair' : 'out of order'}`);
        continue;
      }
      const { commitIndex, lastIndex, leader, membership, role } = member.node;
      const members = membership === null ? 'nobody' : renderMembership(membership);
      lines.push(
        `${name}: ${role} of ${leader?.nodeId ?? 'none'} in epoch ${leaderEpoch}, log ${log.firstIndex} to ${lastIndex}, committed ${commitIndex}, among ${members}`,
      );
    }
  }
  return lines.sort();
}
