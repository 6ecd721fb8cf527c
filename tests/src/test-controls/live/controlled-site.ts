/** Brokers under test controls and their clients in simulated time, so that tests can measure how long a control waits. */

import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
  FetchRequest,
  FetchResponse,
  type InputOf,
  ProduceRequest,
  ProduceResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from '../../../../protocol';
import { alterConfigs } from '../../../../src/client/admin/configs';
import { committedOffsets } from '../../../../src/client/admin/groups';
import { createTopic } from '../../../../src/client/admin/topics';
import { Cluster } from '../../../../src/client/cluster';
import { HostSocket } from '../../../../src/migration/mirror/live/host-socket';
import type { Reseeding } from '../../../../src/test-controls/common/reseeding';
import type { Warned } from '../../../../src/test-controls/controls';
import { Operations } from '../../../../src/test-controls/live/operations';
import type { Scene } from '../../../sim/brokers/scene';
import { Site } from '../../../sim/controls/site';
import { createWorld, SimulatedMachine, type World } from '../../../sim/host';
import { textBatch } from '../../../support/fixtures';
import { elapseUntil } from '../../../support/memory-client';

const SETTINGS = {
  'journal.file.bytes': '1048576',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'group.initial.rebalance.delay.ms': '0',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
};

export class ControlledSite extends Site {
  readonly operations = new Operations(() => this.brokers);
  readonly #clientHost: SimulatedMachine['host'];
  /** The log of the brokers and the controls. */
  readonly lines: readonly string[];
  /** Takes effect at the next call of `controls.serve`. */
  seeds: Reseeding | null = null;

  constructor(world: World, hasLiveClients: boolean, nodeIds: readonly number[]) {
    const nodes = nodeIds.map((nodeId) => ({ nodeId, address: `10.0.0.${nodeId}`, port: 9091 + nodeId }));
    const voters = nodes.map(({ address, nodeId, port }) => `${nodeId}@${address}:${port}`).join();
    const brokerSettings =
      nodes.length === 1
        ? SETTINGS
        : { ...SETTINGS, 'controller.quorum.voters': voters, 'replication.factor.clamp': 'false' };
    const lines: string[] = [];
    const note = (line: () => string) => lines.push(line());
    super({ world, plan: { nodes, brokerSettings }, note } as unknown as Scene, hasLiveClients);
    this.lines = lines;
    this.#clientHost = new SimulatedMachine(world, { address: '192.0.2.9' }).host;
  }

  connect(clientId = 'app', nodeId = 1): Cluster {
    const { monotonic: clock, network } = this.#clientHost;
    return new Cluster({
      bootstrap: [{ host: `10.0.0.${nodeId}`, port: 9091 + nodeId }],
      clientId,
      timeoutMs: 20_000,
      clock,
      dial: (address, timeoutMs) => HostSocket.open(network, address, null, timeoutMs),
    });
  }

  /** Uses a client that does not keep running. */
  async once<T>(use: (client: Cluster) => Promise<T>): Promise<T> {
    const client = this.connect('once');
    const result = await use(client);
    await client.close();
    await this.pass(10);
    return result;
  }

  pass(durationMs: number): Promise<void> {
    return new Promise((resolve) => void this.#clientHost.monotonic.after(durationMs, resolve));
  }

  /** The whole seconds that a command takes, followed by its warnings. */
  async outcomeOf(command: Promise<Warned>): Promise<(number | string)[]> {
    const { monotonic } = this.#clientHost;
    const startMs = monotonic.nowMs();
    const warnings = (await command)?.warnings ?? [];
    return [Math.round((monotonic.nowMs() - startMs) / 1000), ...warnings];
  }

  async create(name: string, partitions = 1): Promise<void> {
    await this.once((client) =>
      createTopic(client, { name, partitions, replicationFactor: this.brokers.length, configs: [] }, false),
    );
  }

  async set(resource: Parameters<typeof alterConfigs>[1], key: string, value: string): Promise<void> {
    await this.once((client) => alterConfigs(client, resource, [{ operation: 'set', key, value }]));
  }

  async offsetsOf(groupId: string): Promise<string[]> {
    const offsets = await this.once((client) => committedOffsets(client, groupId));
    return offsets.map(({ offset, topic }) => `${topic} ${offset}`);
  }

  async grow(name: string, count: number): Promise<void> {
    const request = { topics: [{ name, count, assignments: null }], validateOnly: false, timeoutMs: 1_000 };
    await this.operations.run('grow', (done) => this.operations.metadata.createPartitions(request, done));
  }

  topic(name: string) {
    return this.operations.metadata.image.topicsByName.get(name);
  }
}

/** Runs a test on brokers with the empty topic `orders`. Time passes whenever the test waits. */
export async function onSite(
  hasLiveClients: boolean,
  run: (site: ControlledSite) => Promise<void>,
  nodeIds: readonly number[] = [1],
  isAfterSetup = false,
): Promise<void> {
  const world = createWorld(1);
  const site = new ControlledSite(world, hasLiveClients, nodeIds);
  let isDone = false;
  const running = site
    .start()
    .then(() => (isAfterSetup ? site.controls.endSetup() : undefined))
    .then(() => site.create('orders'))
    .then(() => run(site))
    .finally(() => {
      isDone = true;
    });
  await Promise.all([running, elapseUntil(world, () => isDone, 120_000)]);
}

/** Like `onSite`, but all topics belong to a test, so that only running clients keep them. */
export const inTest: typeof onSite = (hasLiveClients, run) => onSite(hasLiveClients, run, [1], true);

export async function produce(client: Cluster, name = 'orders'): Promise<void> {
  const topicData = [{ name, partitionData: [{ index: 0, records: textBatch('a') }] }];
  const { responses } = await (await client.any()).send(
    { request: ProduceRequest, response: ProduceResponse, versionMax: 9 },
    { transactionalId: null, acks: -1, timeoutMs: 5_000, topicData },
  );
  expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(ErrorCode.NONE);
}

/** Fetches the first partitions of `orders` at these offsets, and returns their error codes. */
export async function fetchAt(
  client: Cluster,
  offsets: readonly number[],
  fields: Partial<InputOf<typeof FetchRequest>> = {},
): Promise<number[]> {
  const partitions = offsets.map((fetchOffset, partition) => ({
    partition,
    fetchOffset,
    partitionMaxBytes: 1_000,
  }));
  const { responses } = await (await client.any()).send(
    { request: FetchRequest, response: FetchResponse, versionMax: 12 },
    {
      maxWaitMs: 1,
      minBytes: 0,
      topics: [{ topic: 'orders', partitions }],
      forgottenTopicsData: [],
      ...fields,
    } as InputOf<typeof FetchRequest>,
  );
  return responses.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorCode));
}

export const heartbeat = async (
  client: Cluster,
  { groupId = 'g', memberEpoch = 0, memberId = 'm', topics = ['orders'] } = {},
) =>
  (await client.coordinator(groupId)).send(
    { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
    {
      groupId,
      memberId,
      memberEpoch,
      subscribedTopicNames: topics,
      rebalanceTimeoutMs: 30_000,
      topicPartitions: [],
    },
  );

export const joinShareGroup = async (client: Cluster) =>
  (await client.coordinator('g')).send(
    { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse },
    { groupId: 'g', memberId: 'm', memberEpoch: 0, subscribedTopicNames: ['orders'] },
  );
