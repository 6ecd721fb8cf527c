import {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
  DescribeLogDirsRequest,
  DescribeLogDirsResponse,
  errorName,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import { checkReplicas } from '../../../src/metadata/controller/assignments';
import { isCordoned } from '../../../src/metadata/cordoned';
import { MovingCluster } from '../../support/moving-cluster';

test('a cordoned broker gets no replicas of new topics, new partitions or a drain, until it is uncordoned', async () => {
  const cluster = await MovingCluster.with([[1]], {
    nodeIds: [1, 2, 3],
    config: { 'num.partitions': '6', 'default.replication.factor': '1' },
  });
  const cordon = async (value: string): Promise<string> => {
    const configs = [{ name: 'cordoned.log.dirs', configOperation: 0, value }];
    const { responses } = await cluster.request(
      3,
      IncrementalAlterConfigsRequest,
      IncrementalAlterConfigsResponse,
      1,
      {
        resources: [{ resourceType: 4, resourceName: '3', configs }],
        validateOnly: false,
      },
    );
    return errorName(responses[0]!.errorCode);
  };
  const hostsOf = (name: string): string =>
    [
      ...new Set(
        cluster.metadata.image.topicsByName.get(name)!.partitions.flatMap(({ replicas }) => replicas),
      ),
    ]
      .sort()
      .join();
  const create = (name: string) =>
    cluster.request(1, MetadataRequest, MetadataResponse, 12, { topics: [{ name }] });

  expect([
    await cordon('/other'),
    await cordon('*,./data'),
    await cordon('./data'),
    await cordon('*'),
  ]).toEqual(['INVALID_REQUEST', 'INVALID_REQUEST', 'NONE', 'NONE']);
  const { results } = await cluster.request(3, DescribeLogDirsRequest, DescribeLogDirsResponse, 5, {
    topics: [],
  });
  expect(results[0]!.isCordoned).toBe(true);
  expect(await cluster.move([3])).toContain('INVALID_REPLICA_ASSIGNMENT');
  expect(checkReplicas(0, [1, 3], cluster.metadata.image)).toContain('cordoned');
  await create('new');
  await cluster.request(1, CreatePartitionsRequest, CreatePartitionsResponse, 3, {
    topics: [{ name: 't', count: 6, assignments: null }],
    timeoutMs: 10_000,
    validateOnly: false,
  });
  expect([hostsOf('new'), hostsOf('t')]).toEqual(['1,2', '1,2']);
  await cluster.set('brokers', { 'cluster.drained.brokers': '2' });
  await cluster.eventually(() => !hostsOf('new').includes('2'), 60_000);
  expect(hostsOf('new')).toBe('1');

  await cordon('');
  expect(isCordoned(cluster.metadata.image, 3)).toBe(false);
  await create('later');
  expect(hostsOf('later')).toBe('1,3');
});

test("a broker's file cordons it, until the setting is altered or leaves the file", async () => {
  const cluster = await MovingCluster.with([[1]], {
    nodeIds: [1, 2, 3],
    configOf: (nodeId) => ({ 'cordoned.log.dirs': ['/other', './data', '*'][nodeId - 1]! }),
  });
  const cordoned = (): string => [1, 2, 3].filter((id) => isCordoned(cluster.metadata.image, id)).join();
  expect(cordoned()).toBe('2,3');
  expect(cluster.node(1).lines.join()).toContain('Invalid value /other');
  const configs = [{ name: 'cordoned.log.dirs', configOperation: 0, value: '' }];
  await cluster.request(2, IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, 1, {
    resources: [{ resourceType: 4, resourceName: '2', configs }],
    validateOnly: false,
  });
  await cluster.eventually(() => cordoned() === '3');
  cluster.crash(3);
  await cluster.until(cluster.launch(3, { 'cordoned.log.dirs': '' }));
  await cluster.eventually(() => cordoned() === '');
});
