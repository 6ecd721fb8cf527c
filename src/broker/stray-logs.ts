/**
 * The logs of this broker that the metadata does not assign to it. They stay in the store, closed, until
 * `pyralog stray` restores or drops them.
 */

import type { LogKey, LogStore, StoredLog } from '../../storage';
import type { Host } from '../host/host';
import type { LeaderTable } from '../metadata/leaders';
import {
  describeStray,
  type LocalMetadata,
  markedName,
  mayHaveRestarted,
  type StrayLog,
  statusOf,
  strayMark,
  strayTopicId,
  withoutMark,
} from '../metadata/strays';
import { randomUuid } from '../metadata/topic-id';
import { copyLog } from '../partition/copies/local-copy';
import { about } from '../telemetry/about';
import type { Logger } from '../telemetry/logger';

export interface StrayLogsOptions {
  readonly store: LogStore;
  readonly host: Pick<Host, 'random'>;
  readonly logger: Logger;
  readonly metadata: () => LocalMetadata;
  readonly leaders: Pick<LeaderTable, 'get' | 'whenLed'>;
  /** Schedules a flush of the store at the end of the turn. */
  readonly schedule: () => void;
}

export class StrayLogs {
  readonly #options: StrayLogsOptions;
  readonly #logs = new Set<StoredLog>();
  /** Logs that have moved away, and are kept until their partitions have leaders. */
  readonly #moved = new Set<StoredLog>();
  /** Displaced logs that are being copied, and the callbacks that wait for their keys. */
  readonly #vacating = new Map<StoredLog, ((error: Error | null) => void)[]>();

  constructor(options: StrayLogsOptions) {
    this.#options = options;
  }

  [Symbol.iterator](): Iterator<StrayLog> {
    return [...this.#logs].flatMap((log) => describeStray(log) ?? []).values();
  }

  /** Deletes the obsolete logs and sets the strays aside. No replica but the metadata log may be open. */
  reviewAll(): void {
    for (const log of [...this.#options.store.logs()]) this.review(log);
  }

  /** The same for one log that is not open. */
  review(log: StoredLog, isLed = false): void {
    const { leaders, metadata, schedule, store } = this.#options;
    const status = statusOf(log, metadata());
    if (status === 'assigned') return;
    if (status === 'moved' && !isLed) {
      this.#moved.add(log);
      leaders.whenLed(log.key.topicId, log.key.partition, () => {
        if (this.#moved.delete(log) && !store.isClosing) this.review(log, true);
      });
    } else if (status === 'stray' || (status === 'moved' && this.#mayHaveRestarted(log))) {
      this.#setAside(log, this.#topicName(log));
    } else if (status === 'obsolete' || status === 'moved') store.delete(log.key);
    schedule();
  }

  #mayHaveRestarted({ key }: StoredLog): boolean {
    const { leaders, metadata } = this.#options;
    const partition = metadata().image.topicsById.get(key.topicId)!.partitions[key.partition]!;
    return mayHaveRestarted(partition, leaders.get(key.topicId, key.partition)?.leaderEpoch ?? -1);
  }

  /** Sets a closed log aside, whatever the metadata says: it may have records that the other replicas lack. */
  keep(log: StoredLog): void {
    this.#setAside(log, this.#topicName(log));
    this.#options.schedule();
  }

  /** See `HistoryKeeper.setAside`. The same history is kept only once. */
  keepCopy(from: StoredLog, topicName: string, done: (error: Error | null) => void): void {
    const { schedule, store } = this.#options;
    if (from.endOffset === from.startOffset) return done(null);
    const topicId = strayTopicId(from, from.lastTerm ^ (from.termIds.at(-1)?.id ?? 0));
    const key = { ...from.key, topicId };
    const to = store.log(key) ?? store.create(key, from.config);
    if (to.lastIndex > 0) return done(null);
    if (markedName(to.hardState) === null) to.saveHardState(strayMark(from.hardState, topicName));
    schedule();
    copyLog({ from, to }, null, (error) => {
      if (store.isClosing) return;
      this.#logs.delete(to);
      if (error === null) this.#setAside(to, topicName);
      else store.delete(key);
      schedule();
      done(error);
    });
  }

  /**
   * Prepares the key of a replica that is about to be opened. Returns false if a stray has to be moved first:
   * then `done` is called when the key is free, or with the reason why it stays taken.
   */
  vacate(key: LogKey, done: (error: Error | null) => void): boolean {
    const { logger, metadata, store } = this.#options;
    const log = store.log(key);
    if (log === undefined) return true;
    this.#moved.delete(log);
    const waiting = this.#vacating.get(log);
    waiting?.push(done);
    if (waiting !== undefined) return false;
    const status = statusOf(log, metadata());
    if (status === 'displaced') {
      this.#vacating.set(log, [done]);
      this.#move(log);
      return false;
    }
    if (status === 'obsolete') store.delete(key);
    else if (markedName(log.hardState) !== null) {
      log.saveHardState(withoutMark(log.hardState));
      logger.info(`The stray log ${idOf(log)} is a replica of ${this.#topicName(log)} again`);
    }
    this.#logs.delete(log);
    return true;
  }

  /** A crash before the original is deleted leaves two strays with the same records. */
  #move(from: StoredLog): void {
    const { host, schedule, store } = this.#options;
    const name = this.#topicName(from);
    const to = store.create({ ...from.key, topicId: randomUuid(host.random) }, from.config);
    to.saveHardState(from.hardState);
    schedule();
    copyLog({ from, to }, null, (error) => {
      if (store.isClosing) return;
      const waiting = this.#vacating.get(from)!;
      this.#vacating.delete(from);
      this.#logs.delete(from);
      store.delete((error === null ? from : to).key);
      this.#setAside(error === null ? to : from, name);
      schedule();
      for (const done of waiting) done(error);
    });
  }

  #setAside(log: StoredLog, topicName: string): void {
    if (markedName(log.hardState) === null) log.saveHardState(strayMark(log.hardState, topicName));
    this.#logs.add(log);
    const { endOffset, hardState, key, sizeBytes, startOffset } = log;
    const name = markedName(hardState);
    const origin = name === '' ? 'of a topic that the metadata does not know' : `of ${name}-${key.partition}`;
    about(this.#options.logger, name ? { topic: name } : {}).warn(
      `The stray log ${idOf(log)} ${origin} is set aside and not served: offsets ${startOffset} to ${endOffset - 1}, ${sizeBytes} bytes. Restore it with pyralog stray. Drop it only if nobody needs its records, because it may be their last copy`,
    );
  }

  #topicName({ key }: StoredLog): string {
    return this.#options.metadata().image.topicsById.get(key.topicId)?.name ?? '';
  }
}

const idOf = ({ key }: StoredLog): string => `${key.topicId}-${key.partition}`;
