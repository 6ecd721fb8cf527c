import { CreateTopicsRequest, DeleteTopicsRequest, DeleteTopicsResponse, errorName } from '../../../protocol';
import { decodeReply, MemoryClient } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';

const WITH_ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};
const DELETION = { topicNames: ['t'], timeoutMs: 30_000 };

test.each([
  ['without ACLs', {}],
  ['with ACLs', WITH_ACLS],
])('%s, a deletion that waits for the controller spares a new topic of its name', async (_, config) => {
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3], config });
  await cluster.eventually(() => cluster.metadata.controllerId === 1);
  const idOf = (): string | undefined => cluster.metadata.image.topicsByName.get('t')?.id;
  const deleteAt = async (nodeId: number): Promise<string> => {
    const { responses } = await cluster.request(
      nodeId,
      DeleteTopicsRequest,
      DeleteTopicsResponse,
      5,
      DELETION,
    );
    return errorName(responses[0]!.errorCode);
  };
  const connect = (nodeId: number) => MemoryClient.connect(cluster.world, 9092, `10.0.0.${nodeId}`);
  const waiting = await connect(3);
  // The request is not lost, but reaches the controller late.
  cluster.world.network.shape('10.0.0.3', '10.0.0.1', { delayMs: 200, bytesPerSecond: 1e9 });
  cluster.world.network.shape('10.0.0.1', '10.0.0.3', { delayMs: 200, bytesPerSecond: 1e9 });
  waiting.send(DeleteTopicsRequest, 5, DELETION);

  // Their responses would wait for broker 3.
  (await connect(1)).send(DeleteTopicsRequest, 5, DELETION);
  await cluster.pass(20);
  expect(idOf()).toBeUndefined();
  (await connect(1)).send(CreateTopicsRequest, 7, {
    topics: [{ name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 30_000,
  });
  await cluster.pass(20);
  const newId = idOf();
  expect([newId, waiting.frames]).toEqual([expect.any(String), []]);

  await cluster.eventually(() => waiting.frames.length > 0);
  const { responses } = decodeReply(DeleteTopicsResponse, 5, waiting.frames[0]!);
  expect([errorName(responses[0]!.errorCode), idOf()]).toEqual(['NOT_CONTROLLER', newId]);
  // A client that still wants the deletion asks again.
  expect([await deleteAt(3), idOf()]).toEqual(['NONE', undefined]);
});
