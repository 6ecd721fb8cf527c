/** What a crowd does to its broker. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, createSecureContext, type TLSSocket } from 'node:tls';
import { Kafka, logLevel } from 'kafkajs';
import { certificateText } from '../../support/certificates';
import { Client } from '../year/client';
import type { CrowdBroker } from './broker';
import type { Crowd, Member } from './crowd';
import { type Mix, TOPICS } from './mix';

export interface Load {
  readonly consumers: number;
  readonly connections: number;
  /** Scales the number of records. */
  readonly volume: number;
  /** Groups without members that the broker stores before the crowd arrives. */
  readonly idleGroups: number;
}

/** Well below the shortest default session timeout, which is KafkaJS's 30 s. */
const PAUSE_MS = 8_000;
const SCRAPE_INTERVAL_MS = 5_000;
const RECORD_BYTES = 10_000;
const LEAKED_CONNECTIONS_MAX = 8_000;

export class Scenario {
  readonly #producers: Member[] = [];
  readonly #startMs = performance.now();

  constructor(
    private readonly broker: CrowdBroker,
    private readonly crowd: Crowd,
    private readonly mix: Mix,
    private readonly load: Load,
  ) {}

  async run(): Promise<void> {
    const { broker, crowd, load, mix } = this;
    await this.#prepare();
    await this.#report('The backlog is written');
    void this.#scrape().catch((error) => crowd.failures.push(`a scrape failed: ${error}`));

    const consumers = mix.consumers(load.consumers);
    const late = consumers.filter(({ topic }) => topic === 'backlog');
    await crowd.start(
      'consume',
      consumers.filter((kind) => !late.includes(kind)),
    );
    await this.#addProducers(load.connections - 2 * late.length);
    await this.#report('Consumers tail their topics');

    const backup = broker.exec('cluster', 'backup', join(broker.options.folder, 'backup'));
    await Promise.all([crowd.start('consume', late), this.#burstBesidePause(), backup]);
    await this.#addProducers(load.connections);
    await crowd.settle();
    await broker.exec('health');
    assert.doesNotMatch(broker.process.log(), /max\.connections=/);
    await this.#report('A burst, a pause and a backup have ended');

    await this.#exceedLimit();
    const compactedBytes = (): Promise<number> => broker.metric('kafka_log_log_size{topic="compacted"');
    await crowd.until('compaction', async () => (await compactedBytes()) < 4_000_000, 1_000);
    await this.#report('New clients are served again');
  }

  async #prepare(): Promise<void> {
    const { broker, crowd, load, mix } = this;
    const admin = new Kafka({ brokers: [broker.address(false)], logLevel: logLevel.NOTHING }).admin();
    const topics = Object.entries(TOPICS).map(([topic, { config, partitions }]) => ({
      topic,
      numPartitions: partitions,
      configEntries: Object.entries(config).map(([name, value]) => ({ name, value })),
    }));
    await admin.createTopics({ topics, timeout: 30_000 });
    // The first group creates the offsets topic, and its client logs errors meanwhile, as with Kafka.
    await crowd.until('a coordinator', async () => Boolean(await admin.fetchOffsets({ groupId: 'first' })));
    await admin.disconnect();
    await this.#storeIdleGroups();
    await this.#report('Topics and idle groups exist');
    const [backlog, ...others] = await crowd.start('produce', [
      ...(['backlog', 'events', 'events', 'wide', 'compacted'] as const).map((topic) => mix.client(topic)),
      // The other libraries refuse records above 1 MB by default.
      { ...mix.client('large'), library: 'kafkajs' },
    ]);
    this.#producers.push(...others);
    crowd.send(backlog!, 600 * load.volume, RECORD_BYTES);
    await crowd.settle();
  }

  async #storeIdleGroups(): Promise<void> {
    let count = 0;
    const commit = async (): Promise<void> => {
      const client = await Client.open(this.broker.options.ports.plain, 'idle');
      while (count < this.load.idleGroups) await client.commit(`orders-pipeline-${count++}`, 'events', 0);
      client.close();
    };
    await Promise.all(Array.from({ length: 100 }, commit));
  }

  async #scrape(): Promise<void> {
    while (this.broker.process.isRunning) {
      await this.broker.connectionCount();
      await delay(SCRAPE_INTERVAL_MS);
    }
  }

  async #addProducers(connections: number): Promise<void> {
    for (;;) {
      const missing = connections - (await this.broker.connectionCount());
      if (missing <= 0) return;
      const kinds = Array.from({ length: Math.ceil(missing / 2) }, () => this.mix.client('audit'));
      const producers = await this.crowd.start('produce', kinds);
      this.#producers.push(...producers);
      // Some open their connection to the leader only for their first record.
      for (const producer of producers) this.crowd.send(producer, 1, 1);
      await this.crowd.settle();
    }
  }

  #burst(volume: number): void {
    const { crowd } = this;
    for (const producer of this.#producers) {
      if (producer.topic === 'audit') crowd.send(producer, 2, 100_000);
      else if (producer.topic === 'large') crowd.send(producer, volume, 4_000_000);
      else if (producer.topic === 'wide') crowd.send(producer, 200 * volume, 1_000);
      else if (producer.topic === 'events') crowd.send(producer, 60 * volume, RECORD_BYTES);
      else for (let round = 0; round < 20; round++) crowd.send(producer, 20, RECORD_BYTES);
    }
  }

  async #burstBesidePause(): Promise<void> {
    for (const one of this.crowd.pausing.values()) one.pause();
    this.#burst(this.load.volume);
    await delay(PAUSE_MS);
    for (const one of this.crowd.pausing.values()) one.resume();
  }

  /** An application leaks TLS connections until the broker logs its limit, and then 200 more. */
  async #exceedLimit(): Promise<void> {
    const { broker, crowd } = this;
    const secureContext = createSecureContext({ ca: certificateText('ca') });
    const leaked: TLSSocket[] = [];
    let settledCount = 0;
    const leak = (count: number): void => {
      for (let index = 0; index < count; index++) {
        const socket = connect({ host: '127.0.0.1', port: broker.options.ports.tls, secureContext });
        leaked.push(socket.on('secureConnect', () => settledCount++).on('error', () => settledCount++));
      }
    };
    const isLogged = (): boolean => /max\.connections=/.test(broker.process.log());
    try {
      while (!isLogged()) {
        assert(leaked.length < LEAKED_CONNECTIONS_MAX, 'the broker has logged no limit on connections');
        leak(50);
        await crowd.until('handshakes', () => settledCount >= leaked.length || isLogged());
      }
      leak(200);
      this.#burst(1);
      await crowd.settle();
      await this.#report('A burst at the limit on connections has ended');
    } finally {
      for (const socket of leaked) socket.destroy();
    }
    await crowd.start('consume', [this.mix.client('events')]);
    await crowd.settle();
  }

  async #report(event: string): Promise<void> {
    const connections = await this.broker.connectionCount();
    const seconds = Math.round((performance.now() - this.#startMs) / 1000);
    const clients = this.crowd.members.length;
    console.log(
      `  ${event}: ${seconds} s, ${clients} clients, ${connections} connections, peak ${this.broker.peakMib} MiB`,
    );
  }
}
