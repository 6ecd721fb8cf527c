/**
 * Warns of transactions that are open in a partition that this broker leads, but unknown to every coordinator. It ends
 * none of them, because nothing records whether the producer has committed.
 */
import { inOrder } from '../base/in-order';
import { json, peerCall } from '../cluster/peer-message';
import type { Peers } from '../cluster/types';
import type { KnownTransactions, LocalTransactionCoordinator } from '../coordinator/transaction/coordinator';
import type { Host, Timer } from '../host/host';
import { TRANSACTION_STATE_TOPIC_NAME } from '../metadata/internal-topics';
import type { Metadata } from '../metadata/types';
import type { PartitionReplica } from '../partition/replica/partition';
import { logEvent } from '../telemetry/events';
import {
  type PartitionTransaction,
  uncoveredPartitions,
  unknownToCoordinators,
} from '../telemetry/hanging-transactions';
import type { Logger } from '../telemetry/logger';
import { ABORT_CAUTION } from '../text/cautions';

export interface HangingTransactionsOptions {
  readonly host: Pick<Host, 'brokerTime'>;
  readonly logger: Logger;
  /** null: a single broker. */
  readonly peers: Peers | null;
  readonly transactions: Pick<LocalTransactionCoordinator, 'knownOf'>;
  metadata(): Pick<Metadata, 'image' | 'leadership'>;
  replicas(): Iterable<PartitionReplica>;
}

/** Asks a transaction coordinator for the partitions of some producers' unfinished transactions. */
const knownCall = peerCall({
  name: 'transaction.known',
  request: json<readonly number[]>(),
  response: json<KnownTransactions>(),
});

const INTERVAL_MS = 60_000;
const RESPONSE_MS = 5_000;
/** One response may come from a coordinator that does not know yet that it has been replaced. */
const UNKNOWN_ROUNDS_MIN = 2;

interface Suspect extends PartitionTransaction {
  readonly startOffset: number;
  /** The consecutive rounds in which all coordinators have responded, and none knew it. */
  unknownRounds: number;
  isReported: boolean;
}

export class HangingTransactions {
  readonly #options: HangingTransactionsOptions;
  /** The transactions that were open at the last round. Most end before the next, and cost no request. */
  #open = new Map<string, Suspect>();
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: HangingTransactionsOptions) {
    this.#options = options;
    knownCall.handle(options.peers, (producerIds, respond) =>
      respond(options.transactions.knownOf(producerIds)),
    );
  }

  /** Schedules the next round. */
  start(): void {
    if (this.#isClosed) return;
    const hasWorkIn = (): boolean => [...this.#findOpen().values()].some(({ isReported }) => !isReported);
    const check = { intervalMs: INTERVAL_MS, hasWorkIn };
    this.#timer = this.#options.host.brokerTime.after(INTERVAL_MS, () => this.#round(), check);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #round(): void {
    const earlier = this.#open;
    this.#open = this.#findOpen();
    const suspects = [...this.#open].flatMap(([key, one]) =>
      earlier.has(key) && !one.isReported ? [one] : [],
    );
    if (suspects.length === 0) return this.start();
    this.#askCoordinators([...new Set(suspects.map(({ producerId }) => producerId))], (known) => {
      if (this.#isClosed) return;
      const unknown = new Set(known === null ? [] : unknownToCoordinators(suspects, known));
      const stillOpen = new Set(unknown.size === 0 ? [] : this.#findOpen().values());
      for (const one of suspects) {
        one.unknownRounds = unknown.has(one) && stillOpen.has(one) ? one.unknownRounds + 1 : 0;
        if (one.unknownRounds >= UNKNOWN_ROUNDS_MIN) this.#report(one);
      }
      this.start();
    });
  }

  #findOpen(): Map<string, Suspect> {
    const open = new Map<string, Suspect>();
    for (const replica of this.#options.replicas()) {
      if (!replica.isLeader || !replica.isReady || replica.lastStableOffset === replica.highWatermark)
        continue;
      // The transactions of a mirror topic have their coordinators in the source cluster.
      if (replica.config.mirrorName !== null) continue;
      const { index: partition, topicId, topicName: topic } = replica;
      for (const { producerId, transactionStartOffset: startOffset } of replica.describeProducers()) {
        if (startOffset < 0) continue;
        const key = `${topicId} ${partition} ${startOffset}`;
        const found = { topic, partition, producerId, startOffset, unknownRounds: 0, isReported: false };
        open.set(key, this.#open.get(key) ?? found);
      }
    }
    return open;
  }

  /** `done(null)` unless the responses cover every partition of `__transaction_state`. */
  #askCoordinators(
    producerIds: readonly number[],
    done: (known: readonly PartitionTransaction[] | null) => void,
  ): void {
    const { peers, transactions } = this.#options;
    const metadata = this.#options.metadata();
    const topic = metadata.image.topicsByName.get(TRANSACTION_STATE_TOPIC_NAME);
    if (topic === undefined) return done(null);
    const leaderIds = new Set(
      topic.partitions.map(({ index }) => metadata.leadership(topic.id, index).leaderId),
    );
    if (leaderIds.has(-1)) return done(null);
    inOrder(
      [...leaderIds],
      (nodeId, next: (response: KnownTransactions | null) => void) => {
        if (peers === null || nodeId === peers.self.nodeId) next(transactions.knownOf(producerIds));
        else knownCall.send(peers, nodeId, producerIds, RESPONSE_MS, (_error, response) => next(response));
      },
      (responses) => {
        const covered = responses.flatMap((response) => response?.coordinated ?? []);
        const isComplete = uncoveredPartitions(topic.partitions.length, covered).length === 0;
        done(isComplete ? responses.flatMap((response) => response?.known ?? []) : null);
      },
    );
  }

  #report(suspect: Suspect): void {
    const { partition, producerId, startOffset, topic } = suspect;
    suspect.isReported = true;
    logEvent(
      this.#options.logger,
      'warn',
      { kind: 'transaction', topic, partition },
      `${topic}-${partition}: the transaction of producer ${producerId} from offset ${startOffset} hangs, because no coordinator knows it. ` +
        `It blocks read_committed consumers, and may have been committed. ${ABORT_CAUTION} ` +
        `If they are not needed, run: pyralog transaction hanging ${topic} --idle 0 --abort`,
    );
  }
}
