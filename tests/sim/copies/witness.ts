/** Checks what the ledgers do not record: ids and epochs, the list of topics, schemas, and members that never leave. */
import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '../../../src/client/cluster';
import { requestProducerId } from '../../../src/client/produce/send-batch';
import { TransactionSession } from '../../../src/client/produce/transaction-session';
import { ReplicatedStore } from '../../../src/services/registry/replicated/store';
import { Clients } from '../../support/surviving-clients';
import { Members } from '../../support/surviving-members';
import { Administrator } from '../brokers/administrator';
import type { SimulatedNode } from '../brokers/node';
import { check } from '../violation';
import type { Operator } from './operator';

const REPLACED_TOPIC = 'replaced';

/** The names of partitions, and the subjects with their schema ids. */
export type Contents = readonly string[];

export class Witness {
  readonly #clients = new Clients();
  readonly #members = new Members();
  #producerIdMax = -1;

  constructor(
    private readonly operator: Operator,
    private readonly nodes: readonly SimulatedNode[],
  ) {}

  joinGroups(): Promise<void> {
    return this.#withClient((client) => this.#members.join(client));
  }

  checkExpelled(): Promise<void> {
    return this.#withClient((client) => this.#members.expect(client, 'UNKNOWN_MEMBER_ID'));
  }

  /** Receives producer ids and leader epochs. After a rewind, they must be above all earlier ones. */
  receiveIds(isRewound: boolean): Promise<void> {
    return this.#withClient(async (client) => {
      await this.#clients.refreshMetadata(client, await this.#partitions(client), isRewound);
      const before = this.#producerIdMax;
      for (const identity of [
        await requestProducerId(client),
        await TransactionSession.open(client, 'witness', 60_000),
      ]) {
        const { producerId } = this.#clients.producerWith(identity).identity;
        check(
          !isRewound || producerId > before,
          () => `ids: producer id ${producerId} is issued after ${before}`,
        );
        this.#producerIdMax = Math.max(this.#producerIdMax, producerId);
      }
    });
  }

  async replaceTopic(): Promise<void> {
    const { nodes, operator } = this;
    const administrator = new Administrator(operator.scene, 'witness');
    await this.receiveIds(false);
    if ((await administrator.view(REPLACED_TOPIC)) !== null) await administrator.delete(REPLACED_TOPIC);
    const replicas = administrator.random.pick([1, nodes.length]);
    await administrator.create({ name: REPLACED_TOPIC, partitions: 1, replicas, configs: {} });
    await this.#withClient((client) =>
      this.#clients.refreshMetadata(client, [{ topic: REPLACED_TOPIC, partition: 0 }], true),
    );
  }

  async registerSchema(): Promise<void> {
    const store = await this.#registry();
    const subject = `s${this.operator.scene.world.scheduler.eventCount}`;
    const schema = JSON.stringify({ type: 'fixed', name: subject, size: 1 });
    const content = { schema, schemaType: 'AVRO', references: [], metadata: null, ruleSet: null } as const;
    const taken = store.state.sortedSubjects().map((one) => store.state.latest(one)!.schema.id);
    const result = await store.write({
      kind: 'register',
      subject,
      content,
      id: null,
      version: null,
      isImport: false,
      basis: null,
    });
    check(
      result.kind === 'registered' && !taken.includes(result.id),
      () => `schemas: a registration gives ${JSON.stringify(result)}`,
    );
    this.#clients.receive(`schema id ${result.id}`);
  }

  async contents(): Promise<Contents> {
    const { state } = await this.#registry();
    const schemas = state.sortedSubjects().map((subject) => `${subject}=${state.latest(subject)!.schema.id}`);
    const partitions = await this.#withClient((client) => this.#partitions(client));
    const { fleetingNames } = this.operator.scene.plan;
    const lasting = partitions.filter(({ topic }) => !fleetingNames.includes(topic));
    return [...schemas, ...lasting.map(({ partition, topic }) => `${topic}-${partition}`).sort()];
  }

  async checkContents(expected: Contents): Promise<void> {
    const found = await this.contents();
    check(
      isDeepStrictEqual(found, expected),
      () => `contents: the copy has ${found}, and its original ${expected}`,
    );
  }

  async #registry(): Promise<ReplicatedStore> {
    await this.operator.start(this.nodes);
    const { services } = this.operator.scene.world.random.pick(this.nodes).broker!;
    services.schemaLog.registry ??= new ReplicatedStore(services);
    const store = services.schemaLog.registry as ReplicatedStore;
    await store.catchUp();
    return store;
  }

  async #partitions(client: Cluster) {
    return (await client.describe(null)).topics
      .filter(({ name }) => !name.startsWith('_'))
      .flatMap(({ name, partitions }) => partitions.map(({ index }) => ({ topic: name, partition: index })));
  }

  async #withClient<T>(work: (client: Cluster) => Promise<T>): Promise<T> {
    await this.operator.start(this.nodes);
    return this.operator.withClient(this.nodes, work);
  }
}
