/**
 * A shared CI broker. Each job has its own connection, topic, producer and group, and also writes to a topic that all jobs
 * share. A day later its records and offsets are checked and its topic is deleted. Groups and producers are left to expire.
 */
import assert from 'node:assert/strict';
import type { AgingBroker } from './broker';
import { type Client, range } from './client';

const SHARED_TOPIC = 'ci-results';
const SHARED_PARTITIONS = range(12);
const PARTITIONS = range(3);
const RUNNERS = 12;
const RECORDS = range(20);

const valuesOf = (job: string): string[] => RECORDS.map((index) => `${job} ${index} `.padEnd(200, '.'));

export class CiLoad {
  jobCount = 0;
  /** The jobs whose topics exist, oldest first. */
  readonly #kept: string[] = [];

  constructor(
    private readonly broker: AgingBroker,
    private readonly jobsPerDay: number,
  ) {}

  prepare(): Promise<void> {
    return this.broker.withClient('ci', (client) =>
      client.createTopic(SHARED_TOPIC, SHARED_PARTITIONS.length),
    );
  }

  async runUntil(day: number): Promise<void> {
    const dueCount = Math.floor(day * this.jobsPerDay);
    while (this.jobCount < dueCount) {
      const numbers = range(Math.min(dueCount - this.jobCount, RUNNERS)).map(() => this.jobCount++);
      const offsets = await Promise.all(
        numbers.map((number) =>
          this.broker.withClient(`job-${number}`, (client) => this.#run(client, number)),
        ),
      );
      assert.deepEqual(
        new Set(offsets),
        new Set(numbers),
        `${SHARED_TOPIC} does not have one record of each job`,
      );
    }
  }

  /** Returns the offset of the job's record in the shared topic. */
  async #run(client: Client, number: number): Promise<number> {
    const job = `job-${number}`;
    await client.createTopic(job, PARTITIONS.length);
    const producer = await client.newProducer();
    const records = valuesOf(job).map((value) => ({
      timestamp: this.broker.nowMs,
      key: null,
      value: Buffer.from(value),
    }));
    await client.produce(producer, job, PARTITIONS, records);
    const offset = await client.produce(producer, SHARED_TOPIC, SHARED_PARTITIONS, records.slice(0, 1));
    const member = await client.join(job);
    await Promise.all([
      client.commit(job, job, RECORDS.length, member),
      client.commit(job, SHARED_TOPIC, offset, member),
    ]);
    // Every fourth job is cancelled, and its member times out.
    if (number % 4 !== 0) await client.leave(job, member);
    this.#kept.push(job);
    if (this.#kept.length <= this.jobsPerDay) return offset;
    const oldest = this.#kept.shift()!;
    await verifyJob(client, oldest);
    await client.deleteTopic(oldest);
    return offset;
  }

  verify(): Promise<void> {
    return this.broker.withClient('ci', async (client) => {
      await Promise.all(this.#kept.map((job) => verifyJob(client, job)));
    });
  }
}

async function verifyJob(client: Client, job: string): Promise<void> {
  for (const partition of PARTITIONS) {
    const values: string[] = [];
    await client.read(job, partition, 0, ({ value }) => values.push(String(value)));
    assert.deepEqual(values, valuesOf(job), `${job}-${partition} does not have the acknowledged records`);
  }
  assert.equal(await client.committed(job, job), RECORDS.length, `The group ${job} has lost its offset`);
}
