// Brokers stop, crash, start, lose their links and fill their disks at random. After each event a new user gets its permissions and
// sends valid requests to a random broker. Every error must be one that clients retry.
import {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
  type Api,
  apiByKey,
  CreateAclsRequest,
  CreateAclsResponse,
  ErrorCode,
  errorName,
  errorOf,
} from '../../../protocol';
import { saltedPassword } from '../../../src/security/sasl/scram';
import { type ErrorField, errorFieldsOf } from '../../../src/server/response-errors';
import { MemoryClient } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';
import { exchange, logIn } from '../../support/sasl';
import { batch } from '../../support/topics';

const NODE_IDS = [1, 2, 3];
const SASL_PORT = 9094;
const EVENT_COUNT = 16;
const mechanism = 'SCRAM-SHA-256';
const salt = Buffer.from('salt');
const credential = {
  mechanism: 1,
  iterations: 4096,
  salt,
  saltedPassword: saltedPassword(mechanism, 'secret', salt, 4096),
};
const [TOPIC, GROUP, TRANSACTIONAL_ID, ALL, ALLOW, LITERAL] = [2, 3, 5, 2, 3, 3];

/** By API key and version, as a producer and a consumer begin their work. */
function requestsOf(name: string, topicId: string, index: number): [number, number, object][] {
  const offsets = [{ partitionIndex: index, committedOffset: 0, committedMetadata: null }];
  const position = { partition: index, fetchOffset: 0, partitionMaxBytes: 1, currentLeaderEpoch: 1 };
  return [
    [3, 12, { topics: [{ name: 't' }] }],
    [10, 4, { keyType: 0, coordinatorKeys: [name] }],
    [10, 4, { keyType: 1, coordinatorKeys: [name] }],
    [22, 4, { transactionalId: null, transactionTimeoutMs: 0 }],
    [22, 4, { transactionalId: name, transactionTimeoutMs: 60_000 }],
    [
      0,
      9,
      {
        acks: -1,
        timeoutMs: 500,
        topicData: [{ name: 't', partitionData: [{ index, records: batch(['a']) }] }],
      },
    ],
    [1, 16, { maxWaitMs: 0, minBytes: 0, topics: [{ topicId, partitions: [position] }] }],
    [
      2,
      7,
      { replicaId: -1, topics: [{ name: 't', partitions: [{ partitionIndex: index, timestamp: -1 }] }] },
    ],
    [8, 8, { groupId: name, memberId: '', topics: [{ name: 't', partitions: offsets }] }],
    [9, 7, { groupId: name, topics: [{ name: 't', partitionIndexes: [index] }] }],
    [
      68,
      1,
      {
        groupId: `${name}-members`,
        memberId: name,
        memberEpoch: 0,
        rebalanceTimeoutMs: 1_000,
        subscribedTopicNames: ['t'],
        topicPartitions: [],
      },
    ],
  ];
}

function codesIn(value: unknown, fields: readonly ErrorField[]): number[] {
  return fields.flatMap(({ name, within }) => {
    const found = [(value as Record<string, unknown>)[name] ?? []].flat();
    return within === null ? (found as number[]) : found.flatMap((one) => codesIn(one, within));
  });
}

/** As soon as the broker listens, which is before it serves. */
async function connect(cluster: MovingCluster, nodeId: number): Promise<MemoryClient> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await MemoryClient.connect(cluster.world, SASL_PORT, `10.0.0.${nodeId}`);
    } catch (error) {
      if (attempt === 1_000) throw error;
      await cluster.pass(2);
    }
  }
}

/** Returns the errors that would end the client. A closed connection is retried. */
async function fatalErrors(
  cluster: MovingCluster,
  nodeId: number,
  user: string,
  requests: ReturnType<typeof requestsOf>,
): Promise<string[]> {
  const { world } = cluster;
  const client = await connect(cluster, nodeId);
  const login = await logIn(world, client, { mechanism, user, password: 'secret' });
  if (login?.errorCode !== ErrorCode.NONE)
    return login === null ? [] : [`login: ${errorName(login.errorCode)}`];
  const errors: string[] = [];
  for (const [key, version, body] of requests) {
    const api = apiByKey(key) as Api;
    const response = await exchange(world, client, [api.request, api.response], version, body as never);
    if (response === null) break;
    for (const code of codesIn(response, errorFieldsOf(api.response.fields)))
      if (code !== ErrorCode.NONE && !errorOf(code)!.retriable)
        errors.push(`${api.name}: ${errorName(code)}`);
  }
  return errors;
}

async function addUser(cluster: MovingCluster, viaId: number, name: string): Promise<void> {
  const upsertions = [{ name, ...credential }];
  const users = await cluster.request(
    viaId,
    AlterUserScramCredentialsRequest,
    AlterUserScramCredentialsResponse,
    0,
    { deletions: [], upsertions },
  );
  const rule = {
    resourcePatternType: LITERAL,
    principal: `User:${name}`,
    host: '*',
    operation: ALL,
    permissionType: ALLOW,
  };
  const creations = [TOPIC, GROUP, TRANSACTIONAL_ID].map((resourceType) => ({
    ...rule,
    resourceType,
    resourceName: '*',
  }));
  const acls = await cluster.request(viaId, CreateAclsRequest, CreateAclsResponse, 2, { creations });
  // The outcome is unknown if the controller has changed meanwhile. Both requests can be repeated.
  if ([...users.results, ...acls.results].some(({ errorCode }) => errorCode !== ErrorCode.NONE))
    await addUser(cluster, viaId, name);
}

/** Each begins a condition of one broker, and returns what ends it. */
const CONDITIONS: Record<
  string,
  (cluster: MovingCluster, nodeId: number) => Promise<() => Promise<unknown>>
> = {
  async stop(cluster, nodeId) {
    await cluster.stop(nodeId);
    return () => cluster.launch(nodeId);
  },
  async crash(cluster, nodeId) {
    cluster.crash(nodeId, 'process');
    return () => cluster.launch(nodeId);
  },
  async cut(cluster, nodeId) {
    cluster.cut(
      nodeId,
      NODE_IDS.filter((id) => id !== nodeId),
    );
    // Until the silence limit has passed, a broker cannot know that it is cut off.
    const { fitness } = cluster.broker(nodeId).services;
    await cluster.untilTrue(() => NODE_IDS.every((id) => id === nodeId || !fitness.reaches(nodeId, id)));
    return async () => cluster.world.network.heal();
  },
  async 'full disk'(cluster, nodeId) {
    const { faults } = cluster.node(nodeId).machine.disk;
    const { spaceSizeBytes } = faults;
    faults.spaceSizeBytes = 0;
    return async () => Object.assign(faults, { spaceSizeBytes });
  },
};

test.each(Array.from({ length: Number(process.env.SEEDS ?? 4) }, (_, at) => at + 1))(
  'a valid client gets no error that ends it (seed %i)',
  async (seed) => {
    const cluster = await MovingCluster.with(
      [
        [1, 2, 3],
        [2, 3, 1],
        [3, 1, 2],
      ],
      {
        seed,
        nodeIds: NODE_IDS,
        config: {
          listeners: `PLAINTEXT://:9092,SASL_PLAINTEXT://:${SASL_PORT},CONTROLLER://:9093`,
          'controller.listener.names': 'CONTROLLER',
          'listener.security.protocol.map':
            'PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
          'sasl.enabled.mechanisms': mechanism,
          'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
          'super.users': 'User:ANONYMOUS',
          'transaction.state.log.num.partitions': '3',
        },
      },
    );
    const { random } = cluster.world;
    const topicId = cluster.topic.id;
    const pause = () => cluster.pass(random.pick([1, 20, 300, 3_000]));
    const errors: string[] = [];
    for (let event = 0; event < EVENT_COUNT; event++) {
      const [nodeId, condition, user] = [
        random.pick(NODE_IDS),
        random.pick(Object.keys(CONDITIONS)),
        `user-${event}`,
      ];
      const otherId = (nodeId % NODE_IDS.length) + 1;
      const probe = async (atId: number, when: string): Promise<void> => {
        const found = await fatalErrors(cluster, atId, user, requestsOf(user, topicId, random.below(3)));
        errors.push(...found.map((error) => `${when} the ${condition} of ${nodeId}, at ${atId}: ${error}`));
      };
      const end = await CONDITIONS[condition]!(cluster, nodeId);
      await pause();
      await addUser(cluster, otherId, user);
      await probe(
        cluster.node(nodeId).broker === null ? otherId : random.pick([nodeId, nodeId, otherId]),
        'during',
      );
      const ended = end();
      await probe(nodeId, 'after');
      await cluster.until(ended);
      await cluster.pass(3_000);
    }
    expect(errors).toEqual([]);
  },
);
