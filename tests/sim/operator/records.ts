/**
 * Writes records through every broker, and accounts for them: only the operator may destroy one, and each that is
 * on a disk is served or reported.
 */
import { ErrorCode, FetchRequest, FetchResponse } from '../../../protocol';
import { batchPositions, recordsOf } from '../../../protocol/batch';
import { walked } from '../../../src/data-dir/directory';
import { markedName } from '../../../src/metadata/strays';
import { METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../../../src/metadata/topic-names';
import type { Partition } from '../../../src/partition/types';
import { type Disk, EntryKind, type Inspection, inspectDirectory, NoStoreError } from '../../../storage';
import { SimulatedClient } from '../brokers/client';
import { LostError } from '../brokers/connection';
import { DirectWriter } from '../brokers/direct-writer';
import { nameIn } from '../brokers/ledger';
import type { SimulatedNode } from '../brokers/node';
import type { Scene } from '../brokers/scene';
import { check } from '../violation';

/** Each as `KEY/VALUE@OFFSET`. A value is unique, and its key is the topic to which it was written. */
const recordsIn = (batches: Buffer): string[] =>
  [...batchPositions(batches)].flatMap((at) =>
    [...recordsOf(batches, at)].map(({ key, offset, value }) => `${key}/${nameIn(value)}@${offset}`),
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

export class Records {
  /** The client writes nothing meanwhile. */
  isPaused = false;
  /** Acknowledged, and neither destroyed by the operator nor reported as given up. */
  readonly #owed = new Set<string>();
  /** Counts destructions: a write that overlaps one is not owed. */
  #era = 0;

  constructor(
    private readonly scene: Scene,
    private readonly nodes: readonly SimulatedNode[],
  ) {}

  /** Writes one record to each partition that a broker claims to lead. Resolves to the topics that took it. */
  async write(): Promise<ReadonlySet<string>> {
    const names = await Promise.all(this.#led().map((led) => this.#writeOne(...led)));
    return new Set(names.filter((name) => name !== null));
  }

  #led(): (readonly [SimulatedNode, Partition])[] {
    return this.nodes.flatMap((node) =>
      [...(node.broker?.services.partitions.all() ?? [])]
        .filter(({ isLeader, topicId }) => isLeader && topicId !== METADATA_TOPIC_ID)
        .map((partition) => [node, partition] as const),
    );
  }

  async #writeOne(node: SimulatedNode, partition: Partition): Promise<string | null> {
    const era = this.#era;
    const name = partition.topicName;
    const result = await new DirectWriter(this.scene).write(node, partition, { key: name });
    if (result.errorCode !== ErrorCode.NONE) return null;
    const record = `${name}/${result.value}@${result.baseOffset}`;
    node.note(() => `acknowledges ${record}`);
    this.scene.ledger.acknowledged++;
    if (era === this.#era) this.#owed.add(record);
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
    return this.nodes.map(({ machine }) => machine.disk.snapshot());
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
    await this.scene.until(async () => {
      for (const [node, { topicName }] of this.#led())
        for (const record of await this.read(node, topicName)) served.add(record);
      return owed.every((record) => served.has(record));
    }, 300);
    const unserved = owed.filter((record) => !served.has(record));
    if (unserved.length === 0) return;
    const strays = new Set<string>();
    for (const node of this.nodes.filter((one) => one.hasLogged(/stray log .* is set aside/)))
      for (const record of await recordsOn(node.machine.disk.snapshot(), 'strays')) strays.add(record);
    const silent = unserved.filter((record) => !strays.has(record));
    check(silent.length === 0, () => `served-or-reported: ${silent.slice(0, 3)} are neither`);
  }

  /** For a quarantined log, which must still serve the records before the damage. */
  async auditBefore(node: SimulatedNode, topic: string, offset: number): Promise<void> {
    const served = new Set(await this.read(node, topic));
    const unserved = [...this.#owed].filter(
      (record) =>
        record.startsWith(`${topic}/`) && Number(record.split('@')[1]) < offset && !served.has(record),
    );
    check(unserved.length === 0, () => `served-or-reported: ${unserved.slice(0, 3)} precede the damage`);
  }

  /** As in Kafka, one response may end at the end of a segment. */
  async read(node: SimulatedNode, topic: string): Promise<readonly string[]> {
    const records: string[] = [];
    for (let fetchOffset = 0; ;) {
      const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
      const request = { maxWaitMs: 0, minBytes: 0, topics };
      const client = new SimulatedClient(this.scene, 'accountant');
      const exchange = { request: FetchRequest, response: FetchResponse };
      const response = await client
        .request(node.nodeId, exchange, request, { versionMin: 11, versionMax: 12 })
        .catch((error) => {
          if (!(error instanceof LostError)) throw error;
        });
      client.close();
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
