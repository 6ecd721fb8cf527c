// Every later version must serve all that a released version has stored. docs/internals/releasing.md lists the directories.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  ConsumerGroupDescribeRequest,
  ConsumerGroupDescribeResponse,
  DescribeAclsRequest,
  DescribeAclsResponse,
  DescribeClientQuotasRequest,
  DescribeClientQuotasResponse,
  DescribeClusterRequest,
  DescribeClusterResponse,
  DescribeConfigsRequest,
  DescribeConfigsResponse,
  DescribeDelegationTokenRequest,
  DescribeDelegationTokenResponse,
  DescribeProducersRequest,
  DescribeProducersResponse,
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponse,
  DescribeTransactionsRequest,
  DescribeTransactionsResponse,
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
  errorName,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  ListGroupsRequest,
  ListGroupsResponse,
  ListOffsetsRequest,
  ListOffsetsResponse,
  ListTransactionsRequest,
  ListTransactionsResponse,
  MetadataRequest,
  MetadataResponse,
  ProduceRequest,
  ProduceResponse,
  SaslAuthenticateRequest,
  SaslAuthenticateResponse,
  SaslHandshakeRequest,
  SaslHandshakeResponse,
  ShareGroupDescribeRequest,
  ShareGroupDescribeResponse,
  StreamsGroupDescribeRequest,
  StreamsGroupDescribeResponse,
} from '../../../protocol';
import {
  baseOffsetOf,
  baseSequenceOf,
  batchPositions,
  compressionOf,
  crc32c,
  isControl,
  isTransactional,
  nextOffsetOf,
  producerEpochOf,
  producerIdOf,
  readEndMarker,
  recordsOf,
} from '../../../protocol/batch';
import { isHold } from '../../../src/config/retention-settings';
import { METADATA_VERSION_LEVEL } from '../../../src/metadata/features';
import type { GroupReport } from '../../../src/telemetry/reports';
import { MemoryDisk } from '../../../storage';
import { createWorld, SimulatedMachine } from '../../sim/host';
import { Lifetime } from '../../sim/scheduler';
import { textBatch } from '../../support/fixtures';
import { committedOffsets } from '../../support/groups';
import { elapse, elapseUntil } from '../../support/memory-client';
import { earlierReleases } from '../../support/releases';
import { type SimulatedBroker, startOn } from '../../support/simulated-broker';
import { fetchFrom } from '../../support/topics';

const TOPIC = 2;
const BROKER = 4;
const GROUP = 32;
const MIRROR = 109;
const EARLIEST = -2;
/** A longer listing is replaced by its checksum. */
const PARTITION_LINES_MAX = 5_000;
/** Settings with these sources were changed: of a topic, of one broker, of all brokers, of a group. */
const CHANGED = [1, 2, 3, 8];

interface Packed {
  readonly madeAtMs: number;
  /** Path to content in base64. */
  readonly files: Readonly<Record<string, string>>;
}

async function startFrom(
  path: string,
  config: Readonly<Record<string, string>> = {},
  // Soon after, so that the open transaction has not timed out.
  laterMs = 60_000,
): Promise<SimulatedBroker> {
  const { files, madeAtMs } = JSON.parse(gunzipSync(readFileSync(`${path}.json.gz`)).toString()) as Packed;
  const world = createWorld(1);
  const machine = new SimulatedMachine(world, { startUnixMs: madeAtMs + laterMs });
  const lifetime = new Lifetime();
  const disk = new MemoryDisk((run) => void world.scheduler.after(0, lifetime, run));
  for (const [name, content] of Object.entries(files)) disk.put(name, Buffer.from(content, 'base64'));
  machine.host = { ...machine.host, disk };
  return startOn(world, machine, config);
}

function bytesText(bytes: Buffer | null): string {
  if (bytes === null) return 'null';
  const isText = /^[\x20-\x7e]{0,60}$/.test(bytes.toString('latin1'));
  return isText ? JSON.stringify(bytes.toString()) : `${bytes.length} bytes ${crc32c(bytes).toString(16)}`;
}

function recordLines(records: Buffer): string[] {
  const lines: string[] = [];
  for (const at of batchPositions(records)) {
    const producer = `${producerIdOf(records, at)}/${producerEpochOf(records, at)}/${baseSequenceOf(records, at)}`;
    const kind = isTransactional(records, at) ? ' transactional' : '';
    const marker = isControl(records, at) ? ` ${JSON.stringify(readEndMarker(records, at))}` : '';
    const offsets = `${baseOffsetOf(records, at)}..${nextOffsetOf(records, at) - 1}`;
    lines.push(`  batch ${offsets} codec ${compressionOf(records, at)} producer ${producer}${kind}${marker}`);
    for (const { offset, timestamp, key, value, headers } of recordsOf(records, at)) {
      const more = headers.map((header) => ` ${header.key}:${bytesText(header.value)}`).join('');
      lines.push(`    ${offset} time ${timestamp} ${bytesText(key)} ${bytesText(value)}${more}`);
    }
  }
  return lines;
}

async function partitionLines(broker: SimulatedBroker, topic: string, partition: number): Promise<string[]> {
  const lines: string[] = [];
  const earliest = await broker.request(ListOffsetsRequest, ListOffsetsResponse, 7, {
    replicaId: -1,
    topics: [{ name: topic, partitions: [{ partitionIndex: partition, timestamp: EARLIEST }] }],
  });
  let offset = Number(earliest.topics[0]!.partitions[0]!.offset);
  let found = await fetchFrom(broker, topic, offset, { partition, isolationLevel: 1 });
  const { abortedTransactions, highWatermark, lastStableOffset, logStartOffset } = found;
  const aborted = (abortedTransactions ?? []).map((each) => `${each.producerId}@${each.firstOffset}`);
  lines.push(
    `partition ${topic}-${partition} from ${logStartOffset} to ${highWatermark}, stable to ${lastStableOffset}, ` +
      `aborted [${aborted}]`,
  );
  while (offset < highWatermark) {
    found = await fetchFrom(broker, topic, offset, { partition });
    if (found.errorCode !== 0)
      throw new Error(`${topic}-${partition} at ${offset}: ${errorName(found.errorCode)}`);
    const { records } = found;
    const positions = records === null ? [] : [...batchPositions(records)];
    if (positions.length === 0) throw new Error(`${topic}-${partition}: nothing at ${offset}`);
    lines.push(...recordLines(records!));
    offset = nextOffsetOf(records!, positions.at(-1)!);
  }
  const { topics } = await broker.request(DescribeProducersRequest, DescribeProducersResponse, 0, {
    topics: [{ name: topic, partitionIndexes: [partition] }],
  });
  for (const each of topics[0]!.partitions[0]!.activeProducers) lines.push(`  ${JSON.stringify(each)}`);
  if (lines.length <= PARTITION_LINES_MAX) return lines;
  return [lines[0]!, `  ${lines.length} lines, sorted: ${bytesText(Buffer.from(lines.sort().join('\n')))}`];
}

async function configLines(broker: SimulatedBroker, resourceType: number, resourceName: string) {
  const { results } = await broker.request(DescribeConfigsRequest, DescribeConfigsResponse, 4, {
    resources: [{ resourceType, resourceName, configurationKeys: null }],
  });
  return results[0]!.configs
    .filter(({ configSource }) => CHANGED.includes(configSource))
    .map(({ name, value }) => `  ${name}=${value}`);
}

/** All that clients can learn about the contents of the directory. */
async function describeContents(broker: SimulatedBroker): Promise<string> {
  const lines = ['broker 1', ...(await configLines(broker, BROKER, '1'))];
  const { topics } = await broker.request(MetadataRequest, MetadataResponse, 12, { topics: null });
  for (const { name, partitions, topicId } of [...topics].sort((a, b) => (a.name! < b.name! ? -1 : 1))) {
    lines.push('', `topic ${name} ${topicId}`, ...(await configLines(broker, TOPIC, name!)));
    for (let index = 0; index < partitions.length; index++)
      lines.push(...(await partitionLines(broker, name!, index)));
  }
  const { groups } = await broker.request(ListGroupsRequest, ListGroupsResponse, 4, { statesFilter: [] });
  for (const { groupId, groupState } of [...groups].sort((a, b) => (a.groupId < b.groupId ? -1 : 1)))
    lines.push('', `group ${groupId} ${groupState}`, ...(await committedOffsets(broker, groupId)));
  const { transactionStates } = await broker.request(ListTransactionsRequest, ListTransactionsResponse, 1, {
    stateFilters: [],
    producerIdFilters: [],
  });
  const transactionalIds = transactionStates.map(({ transactionalId }) => transactionalId).sort();
  const described = await broker.request(DescribeTransactionsRequest, DescribeTransactionsResponse, 0, {
    transactionalIds,
  });
  lines.push('', ...described.transactionStates.map((state) => `transaction ${JSON.stringify(state)}`));
  return `${lines.join('\n')}\n`;
}

/** ACLs can only be listed with an authorizer, and delegation tokens only by an authenticated client. */
const SECURED = {
  listeners: 'SASL_PLAINTEXT://:9092',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="secret";',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
  'delegation.token.secret.key': 'golden',
} as const;

/** The kinds of state that commit 69c7f60 did not have. */
async function describeNewerContents(broker: SimulatedBroker): Promise<string> {
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  const anyAcl = {
    resourceTypeFilter: 1,
    resourceNameFilter: null,
    patternTypeFilter: 1,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  };
  const contents = {
    features: (await broker.request(ApiVersionsRequest, ApiVersionsResponse, 4, software)).finalizedFeatures,
    users: (
      await broker.request(DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse, 0, {
        users: null,
      })
    ).results,
    acls: (await broker.request(DescribeAclsRequest, DescribeAclsResponse, 3, anyAcl)).resources,
    quotas: (
      await broker.request(DescribeClientQuotasRequest, DescribeClientQuotasResponse, 1, {
        components: [],
        strict: false,
      })
    ).entries,
    tokens: (
      await broker.request(DescribeDelegationTokenRequest, DescribeDelegationTokenResponse, 3, {
        owners: null,
      })
    ).tokens.map((token) => ({ ...token, hmac: bytesText(token.hmac) })),
    groupConfig: await configLines(broker, GROUP, 'share'),
    consumerGroups: (
      await broker.request(ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse, 1, {
        groupIds: ['consumer'],
        includeAuthorizedOperations: false,
      })
    ).groups,
    streamsGroups: (
      await broker.request(StreamsGroupDescribeRequest, StreamsGroupDescribeResponse, 0, {
        groupIds: ['streams'],
        includeAuthorizedOperations: false,
      })
    ).groups,
    shareGroups: (
      await broker.request(ShareGroupDescribeRequest, ShareGroupDescribeResponse, 1, {
        groupIds: ['share'],
        includeAuthorizedOperations: false,
      })
    ).groups,
    shareOffsets: (
      await broker.request(DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse, 1, {
        groups: [{ groupId: 'share', topics: null }],
      })
    ).groups,
  };
  return Object.entries(contents)
    .map(([name, value]) => `\n${name} ${JSON.stringify(value)}\n`)
    .join('');
}

function expectAsRecorded(path: string, text: string): void {
  if (process.env.UPDATE === 'golden') writeFileSync(`${path}.txt`, text);
  expect(withSortedProducers(text)).toBe(
    withSortedProducers(withoutFillers(readFileSync(`${path}.txt`, 'utf8'))),
  );
}

/** Earlier releases served an empty batch without a producer for a gap in a mirrored log, where Kafka serves nothing. */
const withoutFillers = (text: string): string =>
  text.replace(/^ {2}batch \d+\.\.\d+ codec 0 producer -1\/-1\/-1\n(?= {2}batch)/gm, '');

/** The protocol does not define the order of a partition's producers, and it differs between releases. */
const withSortedProducers = (text: string): string =>
  text.replace(/(?:^ {2}\{"producerId".*\n)+/gm, (lines) => lines.split(/^/m).sort().join(''));

/** The stored settings of mirrors, and the feature levels on both sides of ApiVersions. */
async function describeMirrors(broker: SimulatedBroker): Promise<string> {
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  const { finalizedFeatures, supportedFeatures } = await broker.request(
    ApiVersionsRequest,
    ApiVersionsResponse,
    4,
    software,
  );
  const lines = [
    '',
    `supported ${supportedFeatures.map(({ name }) => name).filter((name) => name.startsWith('pyralog'))}`,
    `finalized ${finalizedFeatures.map(({ name, maxVersionLevel }) => `${name}=${maxVersionLevel}`)}`,
  ];
  for (const name of ['live', 'moved']) {
    // A leader renews its claims when it starts.
    const stored = (await configLines(broker, MIRROR, name)).filter(
      (line) => !/^ {2}(?:status|claim)\./.test(line),
    );
    lines.push('', `mirror ${name}`, ...stored.sort());
  }
  return `${lines.join('\n')}\n`;
}

describe.each(['mirrors', 'mirrors-693d88d3'])('%s', (folder) => {
  test.each(['closed', 'crashed'])(
    'a %s directory is served completely, and its mirror can be promoted',
    async (name) => {
      const path = join(__dirname, 'testdata', folder, name);
      const broker = await startFrom(path);
      expectAsRecorded(path, (await describeContents(broker)) + (await describeMirrors(broker)));
      const write = async (topic: string): Promise<string> => {
        const topicData = [{ name: topic, partitionData: [{ index: 0, records: textBatch('new') }] }];
        const request = { transactionalId: null, acks: -1, timeoutMs: 5_000, topicData };
        const { responses } = await broker.request(ProduceRequest, ProduceResponse, 9, request);
        return errorName(responses[0]!.partitionResponses[0]!.errorCode);
      };
      expect([await write('plain'), await write('transactions')]).toEqual(['POLICY_VIOLATION', 'NONE']);
      const configs = [{ name: 'state', value: 'promoting', configOperation: 0 }];
      await broker.request(IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, 1, {
        resources: [{ resourceType: MIRROR, resourceName: 'live', configs }],
        validateOnly: false,
      });
      const { metadata } = broker.broker.services;
      await elapseUntil(
        broker.world,
        () => !metadata.image.topicsByName.get('plain')!.configs.has('mirror.name'),
        5_000,
      );
      expect(await write('plain')).toBe('NONE');
    },
  );
});

describe.each(earlierReleases())('commit $commit', ({ goldenDirectory, metadataLevel, version }) => {
  test.each(['closed', 'crashed'])('a %s directory is served completely', async (name) => {
    const path = join(goldenDirectory!, name);
    if (metadataLevel < METADATA_VERSION_LEVEL)
      return expectAsRecorded(path, await describeContents(await startFrom(path)));
    const broker = await startFrom(path, SECURED);
    await broker.request(SaslHandshakeRequest, SaslHandshakeResponse, 1, { mechanism: 'PLAIN' });
    await broker.request(SaslAuthenticateRequest, SaslAuthenticateResponse, 2, {
      authBytes: Buffer.from('\0admin\0secret'),
    });
    const contents = (await describeContents(broker)) + (await describeNewerContents(broker));
    expectAsRecorded(path, version === '0.1.0' ? contents : contents + (await describeMirrors(broker)));
  });
});

test.each([
  [0, false],
  [30, true],
])(
  'after %d days, a directory without a stored retention has topics that keep their old records: %s',
  async (days, expected) => {
    const path = join(__dirname, 'testdata', 'release-0.7.0', 'closed');
    const { broker } = await startFrom(path, SECURED, 60_000 + days * 86_400_000);
    const { config, metadata } = broker.services;
    const topics = [...metadata.image.topicsById.values()];
    expect(topics.some(({ configs }) => isHold('retention.ms', configs.get('retention.ms')))).toBe(expected);
    expect(config.value('log.retention.ms')).toBeNull();
  },
);

describe('what 0.8.0 has stored about the retention', () => {
  const pathOf = (name: string): string => join(__dirname, 'testdata', 'release-0.8.0', name);
  const CHECKS_OFTEN = { 'log.initial.task.delay.ms': '0', 'log.retention.check.interval.ms': '500' };

  test.each([
    ['stated', {}, 0],
    ['guessed', {}, 0],
    ['imported', {}, 0],
    ['stated', { 'log.retention.hours': '168' }, 0],
    ['stated', { 'log.retention.ms': '604800000' }, 2],
    ['guessed', { 'log.retention.ms': '604800000' }, 2],
    ['imported', { 'log.retention.ms': '604800000' }, 2],
  ])('%s, started with %j, has its old records from offset %d on', async (name, config, logStartOffset) => {
    const broker = await startFrom(pathOf(name), { ...CHECKS_OFTEN, ...config });
    await elapse(broker.world, 5_000);
    expect(await fetchFrom(broker, 'history', 2)).toMatchObject({ errorCode: 0, logStartOffset });
  });

  test('applies to every setting that is left out', async () => {
    const { config } = (await startFrom(pathOf('stated'))).broker.services;
    const stated = {
      'log.retention.ms': '3153600000000',
      'log.cleaner.delete.retention.ms': '2592000000',
      'log.cleaner.min.compaction.lag.ms': '86400000',
      'offsets.retention.minutes': '100000',
    };
    expect(Object.fromEntries(Object.keys(stated).map((key) => [key, config.value(key)]))).toEqual(stated);
  });
});

test('a partition of 0.8.0 is still to grow to three replicas', async () => {
  const { broker } = await startFrom(join(__dirname, 'testdata', 'release-0.8.0', 'stated'));
  const { partitions } = broker.services.metadata.image.topicsByName.get('history')!;
  expect(partitions).toMatchObject([{ replicas: [1], wantedFactor: 3 }]);
});

/** Pyralog's own fields in the records of nodes, partitions and groups, and the holds of topics. */
async function describeTaggedFields(broker: SimulatedBroker): Promise<string> {
  const { nodes, topicsByName } = broker.broker.services.metadata.image;
  const lines = [...nodes.values()].map(
    ({ id, lacksAuthorizer }) => `node ${id} lacks an authorizer: ${lacksAuthorizer === true}`,
  );
  for (const { configs, name, partitions } of topicsByName.values()) {
    const holds = [...configs.keys()].filter((key) => isHold(key, configs.get(key))).sort();
    lines.push(`topic ${name} wants the factor ${partitions[0]!.wantedFactor}, and holds [${holds}]`);
  }
  const { report } = await broker.request(DescribeClusterRequest, DescribeClusterResponse, 2, {
    includeClusterAuthorizedOperations: false,
    reportQuery: Buffer.from(JSON.stringify({ name: 'groups' })),
  });
  for (const { group, lastTimeout, type } of JSON.parse(String(report)) as GroupReport[])
    lines.push(`${type} group ${group} timed out: ${JSON.stringify(lastTimeout ?? null)}`);
  return `\n${lines.sort().join('\n')}\n`;
}

test('the tagged fields and holds of 0.9.0 are read', async () => {
  const path = join(__dirname, 'testdata', 'release-0.9.0', 'tagged');
  const broker = await startFrom(path, {
    'process.roles': 'broker,controller',
    listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': 'localhost:9093',
    'authorizer.class.name': 'none',
  });
  expectAsRecorded(path, (await describeContents(broker)) + (await describeTaggedFields(broker)));
});
