/**
 * Writes records through every broker, and accounts for them: only the operator may destroy one, and each that is
 * on a disk is served or reported.
 */
import { ErrorCode, FetchRequest, FetchResponse, ProduceRequest, ProduceResponse } from '../../../protocol';
import { batchPositions, recordsOf } from '../../../protocol/batch';
import { walked } from '../../../src/data-dir/directory';
import { markedName } from '../../../src/metadata/strays';
import { METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../../../src/metadata/topic-names';
import { type Disk, EntryKind, type Inspection, inspectDirectory, NoStoreError } from '../../../storage';
import { textBatch } from '../../support/fixtures';
import { LostError, SimulatedConnection } from '../brokers/connection';
import { check } from '../violation';
import { CLIENT_PORT, type Server, type Site } from './site';

const TIMEOUT_MS = 1_000;

/** Each as `VALUE@OFFSET`. A value is unique, and begins with the name of its topic. */
const recordsIn = (batches: Buffer): string[] =>
  [...batchPositions(batches)].flatMap((at) =>
    [...recordsOf(batches, at)].map(({ offset, value }) => `${value}@${offset}`),
  );

/** null: the disk is empty. */
export const inspect = (disk: Disk): Promise<Inspection | null> =>
  new Promise((resolve, reject) =>
    inspectDirectory(disk, (error, inspection) => {
      if (error === null) resolve(inspection);
      else if (error instanceof NoStoreError) resolve(null);
      else reject(error);
    }),
  );

async function recordsOn(disk: Disk, which: 'all' | 'strays' = 'all'): Promise<readonly string[]> {
  const inspection = await inspect(disk);
  const records: string[] = [];
  for (const log of inspection?.logs ?? []) {
    if (log.key.topicId === METADATA_TOPIC_ID || markedName(log.hardState) === METADATA_TOPIC_NAME) continue;
    if (which === 'strays' && markedName(log.hardState) === null) continue;
    for await (const items of walked(inspection!, log)) {
      for (const item of items)
        if (item.kind === 'entry' && item.entry.kind === EntryKind.batch)
          records.push(...recordsIn(item.entry.bytes));
    }
  }
  return records;
}

/** Resolves to null if the connection fails. */
export async function connected<T>(
  site: Site,
  server: Server,
  work: (connection: SimulatedConnection) => Promise<T>,
): Promise<T | null> {
  const at = { address: server.address, port: CLIENT_PORT, from: '192.0.2.1' };
  try {
    const connection = await SimulatedConnection.open(site.world, 'client', at, TIMEOUT_MS);
    return await work(connection).finally(() => connection.close());
  } catch (error) {
    if (error instanceof LostError) return null;
    throw error;
  }
}

export class Records {
  /** The client writes nothing meanwhile. */
  isPaused = false;
  /** Acknowledged, and neither destroyed by the operator nor reported as given up. */
  readonly #owed = new Set<string>();
  readonly #site: Site;
  /** Counts destructions: a write that overlaps one is not owed. */
  #era = 0;
  #written = 0;

  constructor(site: Site) {
    this.#site = site;
  }

  /** Writes one record to each partition that a broker claims to lead. Resolves to the topics that took it. */
  async write(): Promise<ReadonlySet<string>> {
    const names = await Promise.all(this.#led().map(([server, name]) => this.#writeOne(server, name)));
    return new Set(names.filter((name) => name !== null));
  }

  #led(): (readonly [Server, string])[] {
    return this.#site.servers.flatMap((server) =>
      [...(server.broker?.services.partitions.all() ?? [])]
        .filter(({ isLeader, topicId }) => isLeader && topicId !== METADATA_TOPIC_ID)
        .map(({ topicName }) => [server, topicName] as const),
    );
  }

  async #writeOne(server: Server, name: string): Promise<string | null> {
    const era = this.#era;
    const value = `${name}/${++this.#written}`;
    const topicData = [{ name, partitionData: [{ index: 0, records: textBatch(`k=${value}`) }] }];
    const request = { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const response = await connected(this.#site, server, (connection) =>
      connection.request({ request: ProduceRequest, response: ProduceResponse }, 9, request, TIMEOUT_MS),
    );
    const result = response?.responses[0]?.partitionResponses[0];
    if (result?.errorCode !== ErrorCode.NONE) return null;
    server.note(`acknowledges ${value}@${result.baseOffset}`);
    this.#site.count('acknowledged');
    if (era === this.#era) this.#owed.add(`${value}@${result.baseOffset}`);
    return name;
  }

  /** Runs an action that destroys disks. Records must not have vanished before it. */
  async destroying(destroy: () => void): Promise<void> {
    const owed = [...this.#owed];
    const before = this.#snapshots();
    destroy();
    this.#era++;
    const after = this.#snapshots();
    const existing = await recordsOnAll(before);
    const gone = owed.filter((record) => !existing.has(record));
    check(gone.length === 0, () => `kept: no disk has ${gone.slice(0, 3)} any more`);
    const surviving = await recordsOnAll(after);
    for (const record of owed) if (!surviving.has(record)) this.#owed.delete(record);
  }

  #snapshots(): readonly Disk[] {
    return this.#site.servers.map(({ machine }) => machine.disk.snapshot());
  }

  /** The operator deletes this topic. */
  forgetTopic(name: string): void {
    this.#era++;
    for (const record of this.#owed) if (record.startsWith(`${name}/`)) this.#owed.delete(record);
  }

  /** After a rollback that no node could detect: replicas may truncate records, provided that they log it. */
  forgetTruncated(lines: readonly string[]): void {
    for (const line of lines) {
      const [, name, from] = /warn: (\w+)-0 is truncated from offset \d+ to (\d+)/.exec(line) ?? [];
      for (const record of this.#owed)
        if (record.startsWith(`${name}/`) && Number(record.split('@')[1]) >= Number(from))
          this.#owed.delete(record);
    }
  }

  /** Whether any disk has a record of this topic. */
  async isStored(name: string): Promise<boolean> {
    return [...(await recordsOnAll(this.#snapshots()))].some((record) => record.startsWith(`${name}/`));
  }

  /** For a cluster that has settled. Records that are not served must be in a stray log that its broker has reported. */
  async audit(): Promise<void> {
    const owed = [...this.#owed];
    const served = new Set<string>();
    await this.#site.until(async () => {
      for (const [server, name] of this.#led())
        for (const record of await this.read(server, name)) served.add(record);
      return owed.every((record) => served.has(record));
    }, 300);
    const unserved = owed.filter((record) => !served.has(record));
    if (unserved.length === 0) return;
    const strays = new Set<string>();
    for (const server of this.#site.servers.filter((one) => one.hasLogged(/stray log .* is set aside/)))
      for (const record of await recordsOn(server.machine.disk.snapshot(), 'strays')) strays.add(record);
    const silent = unserved.filter((record) => !strays.has(record));
    check(silent.length === 0, () => `served-or-reported: ${silent.slice(0, 3)} are neither`);
  }

  /** For a quarantined log, which must still serve the records before the damage. */
  async auditBefore(server: Server, topic: string, offset: number): Promise<void> {
    const served = new Set(await this.read(server, topic));
    const unserved = [...this.#owed].filter(
      (record) =>
        record.startsWith(`${topic}/`) && Number(record.split('@')[1]) < offset && !served.has(record),
    );
    check(unserved.length === 0, () => `served-or-reported: ${unserved.slice(0, 3)} precede the damage`);
  }

  /** As in Kafka, one response may end at the end of a segment. */
  async read(server: Server, topic: string): Promise<readonly string[]> {
    const records: string[] = [];
    for (let fetchOffset = 0; ; ) {
      const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
      const request = { maxWaitMs: 0, minBytes: 0, topics };
      const response = await connected(this.#site, server, (connection) =>
        connection.request({ request: FetchRequest, response: FetchResponse }, 11, request, TIMEOUT_MS),
      );
      const partition = response?.responses[0]?.partitions[0];
      const found = recordsIn(partition?.records ?? Buffer.alloc(0));
      records.push(...found);
      if (found.length === 0) return records;
      fetchOffset = Number(found.at(-1)!.split('@')[1]) + 1;
      if (fetchOffset >= partition!.highWatermark) return records;
    }
  }
}

async function recordsOnAll(disks: readonly Disk[]): Promise<ReadonlySet<string>> {
  return new Set((await Promise.all(disks.map((disk) => recordsOn(disk)))).flat());
}
