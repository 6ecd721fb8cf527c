/** Compacted topics whose rows are updated and deleted, and the last version of each row. */
import { ErrorCode, ProduceRequest, ProduceResponse } from '../../../protocol';
import { buildBatch, recordsOf } from '../../../protocol/batch';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { connected } from '../operator/records';
import type { Server, Site } from '../operator/site';
import { check } from '../violation';

const TIMEOUT_MS = 1_000;
const WRITE_MS_MAX = 20_000;
/** About 6 MiB a second, so that a round of the cleaner sees a small part of a disk. */
const BYTES_PER_MS = 6_000;

export interface Table {
  readonly name: string;
  /** By row; 0 for a deleted one. */
  readonly versions: number[];
}

export const replicaOn = ({ broker }: Server, { name }: Table): PartitionReplica | undefined =>
  broker?.upkeep.replicas().find(({ topicName }) => topicName === name);

export class Tables {
  readonly all: Table[] = [];
  readonly #site: Site;
  readonly #value: Buffer;
  #version = 0;

  constructor(site: Site) {
    this.#site = site;
    // The larger rows bypass the journal.
    this.#value = Buffer.alloc(site.world.random.pick([90_000, 200_000, 200_000]));
  }

  leaderOf(table: Table): Server | undefined {
    const leaders = this.#site.servers.filter((server) => replicaOn(server, table)?.isReady);
    return this.#site.draw(leaders)[0];
  }

  async fill(name: string, sizeBytes: number): Promise<void> {
    const table = { name, versions: [] };
    this.all.push(table);
    for (let row = 0; row < sizeBytes / this.#value.length; row++) await this.#write(table, row, false);
  }

  async update(sizeBytes: number, tables: readonly Table[] = this.all): Promise<void> {
    const { random } = this.#site.world;
    for (let leftBytes = sizeBytes; leftBytes > 0; leftBytes -= this.#value.length) {
      const table = random.pick(tables);
      await this.#write(table, random.below(table.versions.length), random.chance(0.04));
      await this.#site.pause(this.#value.length / BYTES_PER_MS);
    }
  }

  async #write(table: Table, row: number, isDeletion: boolean): Promise<void> {
    const site = this.#site;
    this.#value.writeUInt32BE(++this.#version);
    const record = { timestamp: 1, key: Buffer.from(`${row}`), value: isDeletion ? null : this.#value };
    const topicData = [
      { name: table.name, partitionData: [{ index: 0, records: buildBatch({ records: [record] }) }] },
    ];
    const request = { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const isWritten = await site.until(async () => {
      const leader = this.leaderOf(table);
      if (leader === undefined) return false;
      const response = await connected(site, leader, (connection) =>
        connection.request({ request: ProduceRequest, response: ProduceResponse }, 9, request, TIMEOUT_MS),
      );
      return response?.responses[0]?.partitionResponses[0]?.errorCode === ErrorCode.NONE;
    }, WRITE_MS_MAX);
    check(isWritten, () => `progress: ${table.name} takes no write`);
    table.versions[row] = isDeletion ? 0 : this.#version;
    site.count('acknowledged');
  }

  /** Every replica must have the last version of every row, and no deleted row. */
  async audit(): Promise<void> {
    for (const table of this.all) {
      const { highWatermark, replicas } = replicaOn(this.leaderOf(table)!, table)!;
      for (const nodeId of replicas) {
        const replica = replicaOn(this.#site.servers[nodeId - 1]!, table)!;
        await this.#site.until(() => replica.highWatermark >= highWatermark, TIMEOUT_MS);
        const found = await versionsIn(replica);
        const row = table.versions.findIndex((version, at) => (found[at] ?? 0) !== version);
        check(
          row < 0,
          () =>
            `kept: row ${row} of ${table.name} has version ${found[row]} on node ${nodeId}, not ${table.versions[row]}`,
        );
      }
    }
  }
}

function versionsIn(replica: PartitionReplica): Promise<readonly number[]> {
  const versions: number[] = [];
  const visit = (batch: Buffer): void => {
    for (const { key, value } of recordsOf(batch, 0)) versions[Number(`${key}`)] = value?.readUInt32BE() ?? 0;
  };
  return new Promise((resolve, reject) =>
    replica.replayCommitted(0, visit, (error) => (error === null ? resolve(versions) : reject(error))),
  );
}
