/** Applies `log.total.retention.bytes`. Only a leader can move the start of a log, so a follower asks its leader. */
import { json, peerCall } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import { type EventLogger, logEvent } from '../../telemetry/events';
import type { PartitionReplica } from '../replica/partition';
import type { Moment } from './segment-age';
import { type CappedLog, evictedFrom } from './total-retention';

/** Asks a leader to move the starts of logs, because the sender exceeds its size cap. A leader without a cap refuses. */
const shortenLogsCall = peerCall({
  name: 'shorten-logs',
  request: json<readonly (readonly [topicId: string, partition: number, startOffset: number])[]>(),
  response: json<boolean>(),
});

const TIMEOUT_MS = 10_000;
const NO_LEADER = -1;

/** The ids of the leaders that have refused or not responded in this check. */
type Unhelpful = ReadonlySet<number>;

const NO_LEADERS: ReadonlySet<number> = new Set([NO_LEADER]);

type NewStart = readonly [replica: PartitionReplica, startOffset: number];

export interface SizeCapOptions {
  readonly logger: EventLogger;
  /** null for a single broker. */
  readonly peers: Pick<Peers, 'onRequest' | 'request'> | null;
  /** The current replicas of this broker. */
  replicas(): Iterable<PartitionReplica>;
  replicaOf(topicId: string, index: number): PartitionReplica | undefined;
  /** The current limit for all logs together; -1: none. */
  totalSizeBytesMax(): number;
  /** The cap also applies to topics with an unlimited retention of their own. */
  isByAge(): boolean;
}

export interface Retention {
  now(): Moment;
  logOf(replica: PartitionReplica, now: Moment): Omit<CappedLog, 'isReachable'>;
  moveStart(replica: PartitionReplica, startOffset: number): void;
  freeLater(replica: PartitionReplica): void;
}

export class SizeCap {
  #isClosed = false;

  constructor(
    private readonly options: SizeCapOptions,
    private readonly retention: Retention,
  ) {
    shortenLogsCall.handle(options.peers, (request, respond, { nodeId }) => {
      if (this.#sizeBytesMax < 0) return respond(false);
      const starts = request.flatMap(([topicId, index, offset]): NewStart[] => {
        const replica = options.replicaOf(topicId, index);
        return replica !== undefined && Number.isSafeInteger(offset) ? [[replica, offset]] : [];
      });
      this.#shorten(starts, `of broker ${nodeId}`);
      // The sender then shortens other logs in place of those that this broker exempts.
      respond(!starts.some(([replica]) => this.#isExempt(replica)));
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  hasWork(): boolean {
    return this.#newStarts(NO_LEADERS).length > 0;
  }

  apply(): void {
    this.#apply(NO_LEADERS);
  }

  #apply(unhelpful: Unhelpful): void {
    const starts = this.#newStarts(unhelpful);
    this.#shorten(starts, `(${this.#sizeBytesMax})`);
    const { peers } = this.options;
    if (peers === null) return;
    const followed = starts.filter(([replica]) => !replica.isLeader);
    const awaited = new Set(followed.map(([replica]) => replica.leaderId));
    const failed = new Set(unhelpful);
    for (const leaderId of [...awaited]) {
      const asked = followed.filter(([replica]) => replica.leaderId === leaderId);
      const request = asked.map(([{ index, topicId }, offset]) => [topicId, index, offset] as const);
      shortenLogsCall.send(peers, leaderId, request, TIMEOUT_MS, (_error, isAccepted) => {
        if (isAccepted === true) for (const [replica] of asked) this.retention.freeLater(replica);
        else failed.add(leaderId);
        awaited.delete(leaderId);
        if (awaited.size === 0 && failed.size > unhelpful.size) this.#apply(failed);
      });
    }
  }

  get #sizeBytesMax(): number {
    return this.#isClosed ? -1 : this.options.totalSizeBytesMax();
  }

  /** Applications keep their state in such topics. */
  #isExempt({ config }: PartitionReplica): boolean {
    return config.unlimitedRetention === 'own' && !this.options.isByAge();
  }

  #logs(unhelpful: Unhelpful, now: Moment): (CappedLog & { readonly replica: PartitionReplica })[] {
    return Array.from(this.options.replicas(), (replica) => {
      const log = this.retention.logOf(replica, now);
      const { isLeader, isQuarantined, isReady, leaderId } = replica;
      return {
        ...log,
        replica,
        isEvictable: log.isEvictable && !this.#isExempt(replica),
        isReachable: isLeader ? isReady : !isQuarantined && !unhelpful.has(leaderId),
      };
    });
  }

  #newStarts(unhelpful: Unhelpful): NewStart[] {
    if (this.#sizeBytesMax < 0) return [];
    const now = this.retention.now();
    const starts = evictedFrom(this.#logs(unhelpful, now), this.#sizeBytesMax, now);
    return Array.from(starts, ([{ replica }, offset]) => [replica, offset]);
  }

  /** Skips the logs that this broker does not lead. */
  #shorten(starts: readonly NewStart[], whichLimit: string): void {
    const named = new Set<string>();
    for (const [replica, offset] of starts) {
      if (!replica.isLeader || !replica.isReady || this.#isExempt(replica)) continue;
      const log = this.retention.logOf(replica, this.retention.now());
      if (!log.isEvictable || offset <= replica.log.startOffset || offset > log.highWatermark) continue;
      this.retention.moveStart(replica, offset);
      const { topic } = log;
      if (named.has(topic)) continue;
      named.add(topic);
      const [level, remark] =
        log.unlimitedRetention === 'own'
          ? (['warn', ', although its retention is unlimited'] as const)
          : (['info', ''] as const);
      const message = `Deleting the oldest records of topic ${topic} to stay within log.total.retention.bytes ${whichLimit}${remark}`;
      logEvent(this.options.logger, level, { kind: 'size-cap', topic }, message);
    }
  }
}
