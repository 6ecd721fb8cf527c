/**
 * All cuts of a random log at once: partition N of each topic holds its first N + 1 batches. `events` starts at a random
 * offset, `table` is compacted, and in `__consumer_offsets` the records are a group's offsets for the topic `input`.
 */
import { ErrorCode } from '../../../../protocol';
import {
  baseOffsetOf,
  batchPositions,
  headerOf,
  isControl,
  isTransactional,
  nextOffsetOf,
  readEndMarker,
  recordsOf,
} from '../../../../protocol/batch';
import { committedOffsets } from '../../../../src/client/admin/groups';
import { createTopic } from '../../../../src/client/admin/topics';
import { stringHash } from '../../../../src/coordinator/group/assignors/hash-order';
import { offsetTombstone } from '../../../../src/coordinator/group/offset-records';
import { CONSUMER_OFFSETS_TOPIC_NAME as OFFSETS } from '../../../../src/metadata/internal-topics';
import { segmentName } from '../../../../src/migration/kafka-dir/segments';
import type { PartitionReplica } from '../../../../src/partition/replica/partition';
import type { FetchOutcome, Isolation } from '../../../../src/partition/types';
import { SKIPPED_BY } from '../../../sim/brokers/aborted-lists';
import { SeededRandom } from '../../../sim/random';
import {
  committedRecordsOf,
  completed,
  encodeBatch,
  endOf,
  type History,
  type HistoryBatch,
  type HistoryRecord,
  KEY_COUNT,
  lastStableOffsetOf,
  producersOf,
  randomHistory,
  tableOf,
} from '../../../support/log-history';
import { batch as batchAt, committed, type Files } from '../kafka-dir/support/kafka-files';
import { pyralog, Site } from './site';

const CUT_COUNT = Number(process.env.CUTS ?? 16);

/** What a way of copying promises. */
export interface Promised {
  /** `cut off`: the copy ends at the last stable offset. */
  readonly openTransactions: 'kept' | 'aborted' | 'cut off';
  /** `logged`: those whose batches the copy has. `any`: that depends on when it got and removed them. */
  readonly producers: 'all' | 'logged' | 'none' | 'any';
}

interface Log {
  readonly topic: string;
  readonly partition: number;
  readonly name: string;
  history: History;
  startOffset: number;
}

function groupIn(partition: number): string {
  for (let number = 0; ; number++)
    if (stringHash(`g${number}`) % CUT_COUNT === partition) return `g${number}`;
}

/** Only a transaction has a producer here, and it cannot delete a group's offset. */
const asOffsets = (history: History): History =>
  history.map((batch) =>
    batch.kind === 'plain'
      ? { ...batch, producerId: -1, producerEpoch: -1, baseSequence: -1 }
      : { ...batch, records: batch.records.map((record) => ({ ...record, value: String(record.offset) })) },
  );

export class Cuts {
  readonly random: SeededRandom;
  readonly #whole: History;
  logs: Log[] = ['events', 'table', OFFSETS].flatMap((topic) =>
    Array.from({ length: CUT_COUNT }, (_, partition) => ({
      topic,
      partition,
      name: `${topic}-${partition}`,
      history: [],
      startOffset: 0,
    })),
  );

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.#whole = completed(randomHistory(this.random, CUT_COUNT));
  }

  async startSource(directory: string, nodes = 1): Promise<Site> {
    const site = await Site.start(directory, {
      nodes,
      config: { 'offsets.topic.num.partitions': CUT_COUNT },
    });
    const create = (name: string, partitions: number, configs = {}) =>
      createTopic(
        site.client,
        { name, partitions, replicationFactor: nodes, configs: Object.entries<string>(configs) },
        false,
      );
    await create('input', KEY_COUNT);
    await create('events', CUT_COUNT);
    await create('table', CUT_COUNT, { 'cleanup.policy': 'compact', 'delete.retention.ms': '0' });
    await committedOffsets(site.client, groupIn(0));
    const offsets = [...Array(endOf(this.#whole)).keys()];
    for (let partition = 0; partition < KEY_COUNT; partition++)
      await site.write(`input-${partition}`, [batchAt(offsets)]);
    // It takes three compactions to remove a transaction with its marker.
    for (const missing of [5, 3, 1]) {
      await this.#extend(site, ({ partition }) => Math.max(0, partition + 1 - missing));
      for (const topic of ['table', OFFSETS]) await site.controls.compact(topic);
    }
    await this.#extend(
      site,
      ({ partition }) => partition + 1,
      (endOffset) => this.random.between(0, endOffset),
    );
    return site;
  }

  /** Writes the rest of the log to all partitions. `events` then starts a little before or after its cut. */
  complete(site: Site): Promise<void> {
    return this.#extend(
      site,
      () => this.#whole.length,
      (endOffset) => endOffset + this.random.between(-1, 2),
    );
  }

  /** @param startOf  Chooses the start of `events` from its previous end. */
  async #extend(
    site: Site,
    lengthOf: (log: Log) => number,
    startOf = (_endOffset: number) => 0,
  ): Promise<void> {
    const writes = this.logs.map((log) => {
      const { history: before, name, partition, topic } = log;
      log.history = (topic === OFFSETS ? asOffsets(this.#whole) : this.#whole).slice(0, lengthOf(log));
      if (topic === 'events')
        log.startOffset = Math.max(log.startOffset, Math.min(startOf(endOf(before)), endOf(log.history)));
      const asOffset = ({ key, value }: HistoryRecord) =>
        value === null
          ? offsetTombstone(groupIn(partition), 'input', Number(key))
          : committed(groupIn(partition), 'input', Number(value), Number(key));
      const batches = log.history
        .slice(before.length)
        .map((batch) => encodeBatch(batch, Date.now(), topic === OFFSETS ? asOffset : undefined));
      return site.write(name, batches, log.startOffset);
    });
    await Promise.all(writes);
  }

  /** The batches of the source as they are, in one segment for each partition. */
  async asKafkaFiles(site: Site): Promise<Files> {
    const files: Files = {};
    for (const { name } of this.logs) {
      const [leader] = await site.replicas(name);
      const batches: Buffer[] = [];
      await new Promise((resolve) =>
        leader!.replayCommitted(0, (batch) => batches.push(Buffer.from(batch)), resolve),
      );
      files[`${name}/${segmentName(0)}`] = Buffer.concat(batches);
    }
    return files;
  }

  async check(site: Site, promised: Promised): Promise<void> {
    await this.checkRecords(site, promised);
    for (const { history, name, partition } of this.logs.filter(({ topic }) => topic === OFFSETS)) {
      const offsets = await committedOffsets(site.client, groupIn(partition));
      const table = Object.fromEntries(offsets.map((one) => [one.partition, String(one.offset)]));
      expect({ name, table }).toEqual({ name, table: tableOf(committedRecordsOf(history)) });
    }
    await pyralog('cluster', 'verify', '-b', site.address);
  }

  async checkRecords(site: Site, promised: Promised): Promise<void> {
    for (const log of this.logs.filter(({ topic }) => topic !== OFFSETS)) {
      const endOffset = promised.openTransactions === 'cut off' ? 0 : endOf(log.history);
      for (const replica of await site.replicas(log.name, endOffset))
        await this.#checkReplica(replica, log, promised);
    }
  }

  async #checkReplica(
    replica: PartitionReplica,
    log: Log,
    { openTransactions, producers }: Promised,
  ): Promise<void> {
    const { name, startOffset, topic } = log;
    const same = (what: string, actual: unknown, expected: unknown): void =>
      expect({ name, [what]: actual }).toEqual({ name, [what]: expected });
    const history = log.history.filter(
      ({ nextOffset }) => producers !== 'logged' || nextOffset > startOffset,
    );
    const stableOffset =
      openTransactions === 'aborted' ? endOf(history) : lastStableOffsetOf(history, startOffset);
    same('start', replica.startOffset, startOffset);
    same(
      'stable',
      replica.lastStableOffset,
      openTransactions === 'kept' ? stableOffset : replica.highWatermark,
    );

    for (const [consumer, skippedBy] of Object.entries(SKIPPED_BY)) {
      for (const from of [startOffset, this.random.between(startOffset, replica.lastStableOffset)]) {
        const expected = committedRecordsOf(history).filter(
          ({ offset }) => offset >= from && offset < stableOffset,
        );
        const batches = await read(replica, from, this.random.pick([1, 300, 1 << 20]), skippedBy);
        const records = batches.flatMap((batch) => batch.records).filter(({ offset }) => offset >= from);
        const isKept = ({ offset }: HistoryRecord) =>
          topic !== 'table' || records.some((each) => each.offset === offset);
        same(`records for ${consumer} from ${from}`, records, expected.filter(isKept));
        same(`table for ${consumer} from ${from}`, tableOf(records), tableOf(expected));
      }
    }

    if (producers === 'any') return;
    const known = [...replica.describeProducers()].map(
      ({ coordinatorEpoch, lastTimestamp, ...rest }) => rest,
    );
    const source = { all: history, none: [], logged: await read(replica, startOffset, 1 << 20) }[producers];
    same('producers', known, producersOf(source));
  }
}

export const committedRecordsOn = async (replica: PartitionReplica): Promise<HistoryRecord[]> =>
  (await read(replica, 0, 1 << 20, SKIPPED_BY.java)).flatMap(({ records }) => records);

/** With `skippedBy`, the batches that a read_committed consumer accepts; otherwise all of them. */
async function read(
  replica: PartitionReplica,
  fromOffset: number,
  sizeBytesMax: number,
  skippedBy?: typeof SKIPPED_BY.java,
): Promise<History> {
  const isolation: Isolation = skippedBy === undefined ? 'read_uncommitted' : 'read_committed';
  const request = {
    isolation,
    sizeBytesMax,
    atLeastOne: true,
    readsFollowers: true,
    currentLeaderEpoch: -1,
    lastFetchedEpoch: -1,
  };
  const history: HistoryBatch[] = [];
  for (let offset = fromOffset; ;) {
    const outcome = await new Promise<FetchOutcome>((resolve) =>
      replica.fetch({ ...request, offset }, resolve),
    );
    const bytes = Buffer.concat(outcome.buffers);
    outcome.release();
    expect(outcome.errorCode).toBe(ErrorCode.NONE);
    if (bytes.length === 0) return history;
    const skipped = skippedBy?.(bytes, outcome.abortedTransactions ?? []);
    for (const at of batchPositions(bytes)) {
      offset = nextOffsetOf(bytes, at);
      if (skipped?.has(at) !== true) history.push(...decode(bytes, at));
    }
  }
}

/** Nothing for a marker that compaction has emptied. */
function decode(bytes: Buffer, at: number): History {
  const header = {
    ...headerOf(bytes, at),
    baseOffset: baseOffsetOf(bytes, at),
    nextOffset: nextOffsetOf(bytes, at),
  };
  const marker = readEndMarker(bytes, at);
  if (marker !== null) return [{ ...header, kind: marker.isCommit ? 'commit' : 'abort', records: [] }];
  if (isControl(bytes, at)) return [];
  const records = Array.from(recordsOf(bytes, at), ({ key, offset, value }) => ({
    offset,
    key: String(key),
    value: value && String(value),
  }));
  return [{ ...header, kind: isTransactional(bytes, at) ? 'transactional' : 'plain', records }];
}
