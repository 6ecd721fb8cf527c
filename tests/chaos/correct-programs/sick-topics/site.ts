/** The four brokers of 256 MiB that all cases share. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { prepareEnvironment } from '../../../../compat-tests/python';
import { committedOffsets } from '../../../../src/client/admin/groups';
import { reassign } from '../../../../src/client/admin/membership';
import { alterQuotas } from '../../../../src/client/admin/quotas';
import { createTopics } from '../../../../src/client/admin/topics';
import type { Cluster } from '../../../../src/client/cluster';
import { ResponseError } from '../../../../src/client/errors';
import { Producer } from '../../../../src/client/produce/producer';
import { folder } from '../../../bench/brokers';
import { clusterAt, persist } from '../../clients';
import { DiskShim } from '../../disk-shim';
import { until } from '../../exactly-once/pipeline';
import { restoreLeaders } from '../../kafkajs/events';
import { type Subject, startApacheKafka, startPyralog } from '../../kafkajs/subjects';
import { Application, type Names, type Outcome } from './application';
import {
  BACKLOG,
  type Case,
  FAULTY_ID,
  type Phase,
  QUOTA_BYTES_PER_S,
  type Replicas,
  SPARE_ID,
} from './cases';
import { Driver } from './driver';

const SETTINGS = { 'group.initial.rebalance.delay.ms': '0' };
const MEMORY_BYTES = 256 << 20;
const OFFSETS_TOPIC = '__consumer_offsets';
/** Its partitions have different leaders. */
const LEADERS_TOPIC = 'leaders';
/** It is on the faulty broker alone. */
const FILLER_TOPIC = 'filler';

interface SiteOptions {
  readonly kafka?: boolean;
  /** The path of a build's `pyralog.js`; by default this one. */
  readonly program?: string;
}

interface RunOptions {
  /** The minimum number of batches that each consumer of a backlog reads. */
  readonly backlogBatchCount?: number;
  /** Called before the clients start. */
  readonly prepare?: (clientIds: readonly string[]) => Promise<void>;
}

export class Site {
  readonly subject: Subject;
  /** The brokers that stay well. */
  readonly bootstrap: string;
  readonly cluster: Cluster;
  /** null for Kafka, whose broker stops when its disk is full. */
  readonly #disk: DiskShim | null;
  /** By gateway: client ids that no case has taken yet. */
  readonly #spareIds = new Map<number, string[]>();
  #nameCount = 0;

  static async start({ kafka, program }: SiteOptions): Promise<Site> {
    await prepareEnvironment('librdkafka');
    if (kafka) return new Site(await startApacheKafka(SPARE_ID, SETTINGS), null);
    const disk = new DiskShim(mkdtempSync(join(folder, 'shim-')));
    // The balancer would move replicas to the brokers that stop.
    const settings = { ...SETTINGS, 'cluster.balance': 'false', 'total.memory.bytes': String(MEMORY_BYTES) };
    const subject = await startPyralog(SPARE_ID, {
      program,
      settings,
      environmentOf: (nodeId, directory) => (nodeId === FAULTY_ID ? disk.environment(directory) : {}),
    });
    return new Site(subject, disk);
  }

  private constructor(subject: Subject, disk: DiskShim | null) {
    this.subject = subject;
    this.bootstrap = subject.addresses.slice(0, FAULTY_ID - 1).join();
    this.cluster = clusterAt(this.bootstrap);
    this.#disk = disk;
  }

  /** Takes the group coordinators off the faulty broker, because their move may rebalance any group. */
  async prepare(): Promise<void> {
    const { cluster } = this;
    await this.#createTopic(LEADERS_TOPIC, [[1], [2], [3]]);
    await this.#createTopic(FILLER_TOPIC, [[FAULTY_ID]]);
    await persist(() => committedOffsets(cluster, 'any'));
    for (const { index } of (await persist(() => cluster.topic(OFFSETS_TOPIC))).partitions)
      await persist(() => reassign(cluster, OFFSETS_TOPIC, index, index % 2 === 0 ? [1, 2, 3] : [2, 1, 3]));
    await restoreLeaders(cluster);
    for (const address of this.bootstrap.split(',')) await this.#awaitGateways(address);
  }

  /** A broker that has not yet heard from all others may give a client id another gateway than it does later. */
  async #awaitGateways(address: string): Promise<void> {
    const seen = new Set<number | null>();
    const hasAll = async (): Promise<boolean> =>
      seen.add(await this.gatewayOf(this.#newName('probe'), address)).has(null) || seen.size === SPARE_ID;
    await until('each broker to be a gateway', hasAll, { intervalMs: 0 });
  }

  /** Runs those of the cases that belong to the phase. No phase can follow that of the stopped broker. */
  async run(phase: Phase, all: readonly Case[], options: RunOptions = {}): Promise<Outcome[]> {
    return (await this.begin(phase, all, options))();
  }

  /** Resolves when the clients have begun all their sends, with a function that awaits the rest. */
  async begin(
    phase: Phase,
    all: readonly Case[],
    options: RunOptions = {},
  ): Promise<() => Promise<Outcome[]>> {
    const { backlogBatchCount = 2 * BACKLOG.batchCount, prepare } = options;
    const cases = all.filter((one) => one.phase === phase);
    if (cases.length === 0) return async () => [];
    const libraries = new Set(cases.map(({ client }) => client.library));
    const drivers = new Map(
      libraries.values().map((library) => [library, new Driver(library, this.bootstrap)]),
    );
    const names = await Promise.all(cases.map((one) => this.#furnish(one)));
    const applications = cases.map(
      (one, at) => new Application(one, names[at]!, drivers.get(one.client.library)!),
    );
    await prepare?.(names.flatMap(({ clientIds }) => clientIds));
    await Promise.all(applications.map((application) => application.start()));
    if (phase === 'full disk') await this.#fillDisk();
    if (phase === 'stopped broker') await this.#stopBroker();
    await Promise.all(applications.map((application) => application.write()));
    return () => this.#finish(phase, applications, [...drivers.values()], backlogBatchCount);
  }

  async #finish(
    phase: Phase,
    applications: readonly Application[],
    drivers: readonly Driver[],
    backlogBatchCount: number,
  ): Promise<Outcome[]> {
    const errors = await until('the clients to finish', () =>
      applications.every((application) => application.isDone(backlogBatchCount)),
    ).then(
      () => [],
      ({ message }: Error) => [message],
    );
    const endMs = performance.now();
    await Promise.all(drivers.map((driver) => driver.close()));
    const outcomes = await Promise.all(
      applications.map(async (application) => {
        const outcome = await application.outcome(this.bootstrap, endMs);
        return application.isDone(backlogBatchCount)
          ? outcome
          : { ...outcome, errors: [...outcome.errors, ...errors] };
      }),
    );
    if (phase === 'full disk') await this.#emptyDisk();
    return outcomes;
  }

  /** Returns null if KafkaJS is told the true leaders with this client id. */
  async gatewayOf(clientId: string, address = this.subject.addresses[0]!): Promise<number | null> {
    const admin = new Kafka({ clientId, brokers: [address], logLevel: logLevel.NOTHING }).admin();
    try {
      await admin.connect();
      const { topics } = await admin.fetchTopicMetadata({ topics: [LEADERS_TOPIC] });
      const [leaderId, ...others] = new Set(topics[0]!.partitions.map(({ leader }) => leader));
      return others.length === 0 ? leaderId! : null;
    } finally {
      await admin.disconnect();
    }
  }

  async #furnish(own: Case): Promise<Names> {
    const { client, consumerCount, gatewayIds, phase } = own;
    const [healthyTopic, sickTopic] = [this.#newName('healthy'), this.#newName('sick')];
    await this.#createTopic(healthyTopic, own.healthyReplicas);
    await this.#createTopic(sickTopic, own.sickReplicas, own.sickConfigs);
    const clientIds: string[] = [];
    for (let at = 0; at < consumerCount; at++)
      clientIds.push(
        client.library === 'KafkaJS'
          ? await this.#idWithGateway(gatewayIds[at % gatewayIds.length]!)
          : this.#newName('client'),
      );
    if (phase === 'backlog')
      for (const partition of own.sickReplicas.keys()) {
        const producer = await this.#producerOf(sickTopic, partition);
        for (let count = 0; count < BACKLOG.batchCount; count++) await persist(() => writeBatch(producer));
      }
    if (phase === 'quota') {
      const entity = [{ type: 'client-id', name: clientIds[0]! }] as const;
      await persist(() => alterQuotas(this.cluster, entity, [['producer_byte_rate', QUOTA_BYTES_PER_S]]));
    }
    return { healthyTopic, sickTopic, clientIds };
  }

  #newName(prefix: string): string {
    return `${prefix}-${this.#nameCount++}`;
  }

  #idWithGateway(nodeId: number): Promise<string> {
    const tryNext = async (): Promise<string | false> => {
      const spareId = this.#spareIds.get(nodeId)?.pop();
      if (spareId !== undefined) return spareId;
      const clientId = this.#newName('client');
      const gatewayId = (await this.gatewayOf(clientId)) ?? nodeId;
      this.#spareIds.getOrInsert(gatewayId, []).push(clientId);
      return false;
    };
    return until(`a client id whose gateway is broker ${nodeId}`, tryNext, { intervalMs: 0 });
  }

  async #createTopic(name: string, assignments: Replicas, settings: Case['sickConfigs'] = {}): Promise<void> {
    const configs = Object.entries(settings);
    const topic = { name, partitions: -1, replicationFactor: -1, configs, assignments };
    await until(`the leaders of ${name}`, async () => {
      const { error } = (await createTopics(this.cluster, [topic]))[0]!;
      if (error !== null && error.code !== 'TOPIC_ALREADY_EXISTS') throw error;
      const { partitions } = (await this.cluster.describe([name])).topics[0]!;
      const isLed = partitions.every(({ leaderId, replicas }) => leaderId >= 0 && replicas.length > 0);
      return partitions.length > 0 && isLed;
    });
  }

  async #producerOf(topic: string, partition: number): Promise<Producer> {
    const options = { topic, partition, acks: -1, compression: 0, allowAutoTopicCreation: false } as const;
    const producer = new Producer(this.cluster, options);
    await persist(() => producer.start());
    return producer;
  }

  async #fillDisk(): Promise<void> {
    const producer = await this.#producerOf(FILLER_TOPIC, 0);
    this.#disk!.set('isFull', 1);
    this.#disk!.set('reportsFull', 1);
    const isRejected = (): Promise<boolean> =>
      writeBatch(producer).then(
        () => false,
        (error: unknown) => error instanceof ResponseError && error.code === 'KAFKA_STORAGE_ERROR',
      );
    await until('the disk to be full', isRejected, { intervalMs: 0 });
  }

  async #emptyDisk(): Promise<void> {
    this.#disk!.repair();
    const producer = await this.#producerOf(FILLER_TOPIC, 0);
    await persist(() => writeBatch(producer));
    await restoreLeaders(this.cluster);
  }

  async #stopBroker(): Promise<void> {
    for (const nodeId of [SPARE_ID, FAULTY_ID]) await this.subject.end('SIGTERM', nodeId);
    const unsettled = async () =>
      (await this.cluster.describe(null)).topics
        .flatMap(({ partitions }) => partitions)
        .filter(
          ({ inSyncReplicas, leaderId }) => leaderId >= 0 && inSyncReplicas.some((id) => id >= FAULTY_ID),
        );
    await until('the stopped brokers to be missed', async () => (await unsettled()).length === 0, {
      state: unsettled,
    });
  }
}

const writeBatch = (producer: Producer): Promise<unknown> =>
  producer.write([{ timestamp: Date.now(), key: null, value: Buffer.alloc(BACKLOG.batchSizeBytes, ' ') }]);
