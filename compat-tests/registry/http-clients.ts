/** Clients that use only HTTP, against a broker process that is killed under their load. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBrokerProcess } from '../../tests/support/broker-process';
import { httpRequest } from '../../tests/support/http-request';
import { freePorts } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import type { Report } from '../report';

const ROUNDS = 3;
const WRITERS = 4;
const WRITES_PER_ROUND = 100;
const ROUND_TRIPS = 20;
const CASE_TIMEOUT_MS = 120_000;

interface Read {
  readonly offset: number;
  readonly value: unknown;
}

/** Rejects unless the status is 200 or 204. */
async function call<T>(url: string, body?: unknown, format?: string): Promise<T> {
  const headers = format === undefined ? {} : { 'content-type': `application/vnd.kafka.${format}.v2+json` };
  const response = await httpRequest(url, { headers }, body);
  assert.ok(response.status <= 204, `${url}: ${JSON.stringify(response)}`);
  return response.body as T;
}

/** Each write registers a schema of its own, and produces a record with it. */
class Writes {
  readonly acknowledged: { readonly name: string; readonly id: number; readonly offset: number }[] = [];
  #count = 0;

  constructor(private readonly restUrl: string) {}

  async untilDisconnected(): Promise<void> {
    for (;;) {
      const name = `w${this.#count++}`;
      const body = {
        value_schema: JSON.stringify({ type: 'string', writer: name }),
        records: [{ value: name }],
      };
      type Produced = {
        readonly offsets: readonly { readonly offset: number | null }[];
        readonly value_schema_id: number;
      };
      try {
        const { offsets, value_schema_id: id } = await call<Produced>(
          `${this.restUrl}/topics/killed`,
          body,
          'avro',
        );
        const { offset } = offsets[0]!;
        assert.ok(offset !== null, JSON.stringify(offsets));
        this.acknowledged.push({ name, id, offset });
      } catch (error) {
        if (error instanceof assert.AssertionError) throw error;
        return;
      }
    }
  }
}

async function readAll(restUrl: string): Promise<readonly Read[]> {
  const all: Read[] = [];
  for (;;) {
    const url = `${restUrl}/topics/killed/records?format=avro&timeout=0&offset=${all.length}`;
    const { records } = await call<{ readonly records: readonly Read[] }>(url);
    if (records.length === 0) return all;
    all.push(...records);
  }
}

/** With the default timeout and no second read: the first one must wait for the group. */
async function roundTrip(restUrl: string, name: string): Promise<void> {
  const body = {
    value_schema: 'syntax = "proto3"; message M { string name = 1; }',
    records: [{ value: { name } }],
  };
  await call(`${restUrl}/topics/${name}`, body, 'protobuf');
  const config = { format: 'protobuf', 'auto.offset.reset': 'earliest' };
  const { base_uri: uri } = await call<{ readonly base_uri: string }>(
    `${restUrl}/consumers/${name}`,
    config,
    'json',
  );
  await call(`${uri}/subscription`, { topics: [name] }, 'json');
  const records = await call<readonly Read[]>(`${uri}/records`);
  assert.deepEqual(
    records.map(({ value }) => value),
    [{ name }],
  );
}

export async function runHttpClients(report: Report): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-compat-'));
  const [registryPort, restPort] = await freePorts(2);
  const [registryUrl, restUrl] = [`http://127.0.0.1:${registryPort}`, `http://127.0.0.1:${restPort}`];
  const args = `--host 127.0.0.1 --port 0 --admin-port -1 --registry-port ${registryPort} --rest-port ${restPort}`;
  const start = async () => {
    const started = await startBrokerProcess({ args: [...args.split(' '), '--data-dir', folder] });
    await started.listening(restPort!);
    return started;
  };
  let broker = await start();
  const survivesKills = async (): Promise<void> => {
    const writes = new Writes(restUrl);
    for (let round = 1; round <= ROUNDS; round++) {
      const target = writes.acknowledged.length + WRITES_PER_ROUND;
      const writers = Promise.all(Array.from({ length: WRITERS }, () => writes.untilDisconnected()));
      await Promise.race([writers, waitUntil('the writes', () => writes.acknowledged.length >= target)]);
      await broker.kill();
      await writers;
      broker = await start();
    }
    const values = (await readAll(restUrl)).map(({ value }) => value);
    assert.ok(writes.acknowledged.length >= ROUNDS * WRITES_PER_ROUND);
    assert.equal(new Set(values).size, values.length, 'a record was written twice');
    for (const { id, name, offset } of writes.acknowledged) {
      assert.equal(values[offset], name);
      const { schema } = await call<{ readonly schema: string }>(`${registryUrl}/schemas/ids/${id}`);
      assert.equal(JSON.parse(schema).writer, name);
    }
  };
  const roundTrips = async (): Promise<void> => {
    await Promise.all(Array.from({ length: ROUND_TRIPS }, (_, index) => roundTrip(restUrl, `trip-${index}`)));
  };
  try {
    await report.case('HTTP: acknowledged records and ids survive kill -9', survivesKills, CASE_TIMEOUT_MS);
    await report.case(
      'HTTP: the first read of a new group returns its Protobuf record',
      roundTrips,
      CASE_TIMEOUT_MS,
    );
  } finally {
    await broker.kill();
    rmSync(folder, { recursive: true });
  }
}
