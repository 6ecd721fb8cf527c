import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { apiByKey, apis, isServedVersion, type Message } from '../../../protocol';
import { readOracle, testOracle } from '../../oracle/vectors';

/** Recorded from the ApiVersions response of a running Apache Kafka 4.4.0 broker. */
const RECORDING = join(__dirname, '../testdata/api-versions.json');

/**
 * Kafka lists these only when a receiver of metrics is installed; the Kafka that we compare with has none.
 */
const TELEMETRY_KEYS: readonly number[] = [71, 72];

// Versions are served as Kafka advertises them; the newest of InitProducerId is not stable there.
test('keys, schema versions, served versions and those of Kafka 4', () => {
  const range = ([low, high]: readonly [number, number]) => `${low}-${high}`;
  const lines = apis.map(({ key, name, request, served, current }) => {
    const flexibleFrom = request.flexibleFrom > request.versions[1] ? 'never' : request.flexibleFrom;
    return [key, name, range(request.versions), range(served), range(current), flexibleFrom].join(' ');
  });
  expect(lines.join('\n')).toBe(
    [
      '0 Produce 0-13 0-13 3-13 9',
      '1 Fetch 0-18 0-18 4-18 12',
      '2 ListOffsets 0-11 0-11 1-11 6',
      '3 Metadata 0-13 0-13 0-13 9',
      '8 OffsetCommit 0-10 0-10 2-10 8',
      '9 OffsetFetch 0-10 0-10 1-10 6',
      '10 FindCoordinator 0-6 0-6 0-6 3',
      '11 JoinGroup 0-9 0-9 0-9 6',
      '12 Heartbeat 0-4 0-4 0-4 4',
      '13 LeaveGroup 0-5 0-5 0-5 4',
      '14 SyncGroup 0-5 0-5 0-5 4',
      '15 DescribeGroups 0-6 0-6 0-6 5',
      '16 ListGroups 0-5 0-5 0-5 3',
      '17 SaslHandshake 0-1 0-1 0-1 never',
      '18 ApiVersions 0-5 0-5 0-5 3',
      '19 CreateTopics 0-7 0-7 2-7 5',
      '20 DeleteTopics 0-6 0-6 1-6 4',
      '21 DeleteRecords 0-2 0-2 0-2 2',
      '22 InitProducerId 0-6 0-5 0-5 2',
      '23 OffsetForLeaderEpoch 0-4 0-4 2-4 4',
      '24 AddPartitionsToTxn 0-5 0-5 0-5 3',
      '25 AddOffsetsToTxn 0-4 0-4 0-4 3',
      '26 EndTxn 0-5 0-5 0-5 3',
      '27 WriteTxnMarkers 0-2 0-2 1-2 1',
      '28 TxnOffsetCommit 0-6 0-6 0-6 3',
      '29 DescribeAcls 0-3 0-3 1-3 2',
      '30 CreateAcls 0-3 0-3 1-3 2',
      '31 DeleteAcls 0-3 0-3 1-3 2',
      '32 DescribeConfigs 0-4 0-4 1-4 4',
      '33 AlterConfigs 0-2 0-2 0-2 2',
      '34 AlterReplicaLogDirs 0-2 0-2 1-2 2',
      '35 DescribeLogDirs 0-5 0-5 1-5 2',
      '36 SaslAuthenticate 0-2 0-2 0-2 2',
      '37 CreatePartitions 0-3 0-3 0-3 2',
      '38 CreateDelegationToken 0-3 0-3 1-3 2',
      '39 RenewDelegationToken 0-2 0-2 1-2 2',
      '40 ExpireDelegationToken 0-2 0-2 1-2 2',
      '41 DescribeDelegationToken 0-3 0-3 1-3 2',
      '42 DeleteGroups 0-3 0-3 0-3 2',
      '43 ElectLeaders 0-2 0-2 0-2 2',
      '44 IncrementalAlterConfigs 0-1 0-1 0-1 1',
      '45 AlterPartitionReassignments 0-1 0-1 0-1 0',
      '46 ListPartitionReassignments 0-0 0-0 0-0 0',
      '47 OffsetDelete 0-0 0-0 0-0 never',
      '48 DescribeClientQuotas 0-1 0-1 0-1 1',
      '49 AlterClientQuotas 0-1 0-1 0-1 1',
      '50 DescribeUserScramCredentials 0-0 0-0 0-0 0',
      '51 AlterUserScramCredentials 0-0 0-0 0-0 0',
      '55 DescribeQuorum 0-2 0-2 0-2 0',
      '57 UpdateFeatures 0-2 0-2 0-2 0',
      '60 DescribeCluster 0-2 0-2 0-2 0',
      '61 DescribeProducers 0-0 0-0 0-0 0',
      '64 UnregisterBroker 0-0 0-0 0-0 0',
      '65 DescribeTransactions 0-0 0-0 0-0 0',
      '66 ListTransactions 0-2 0-2 0-2 0',
      '68 ConsumerGroupHeartbeat 0-1 0-1 0-1 0',
      '69 ConsumerGroupDescribe 0-1 0-1 0-1 0',
      '71 GetTelemetrySubscriptions 0-0 0-0 0-0 0',
      '72 PushTelemetry 0-0 0-0 0-0 0',
      '74 ListConfigResources 0-1 0-1 0-1 0',
      '75 DescribeTopicPartitions 0-0 0-0 0-0 0',
      '76 ShareGroupHeartbeat 1-1 1-1 1-1 0',
      '77 ShareGroupDescribe 1-1 1-1 1-1 0',
      '78 ShareFetch 1-2 1-2 1-2 0',
      '79 ShareAcknowledge 1-2 1-2 1-2 0',
      '80 AddRaftVoter 0-1 0-1 0-1 0',
      '81 RemoveRaftVoter 0-0 0-0 0-0 0',
      '83 InitializeShareGroupState 0-0 0-0 0-0 0',
      '84 ReadShareGroupState 0-0 0-0 0-0 0',
      '85 WriteShareGroupState 0-1 0-1 0-1 0',
      '86 DeleteShareGroupState 0-0 0-0 0-0 0',
      '87 ReadShareGroupStateSummary 0-1 0-1 0-1 0',
      '88 StreamsGroupHeartbeat 0-1 0-1 0-1 0',
      '89 StreamsGroupDescribe 0-1 0-1 0-1 0',
      '90 DescribeShareGroupOffsets 0-1 0-1 0-1 0',
      '91 AlterShareGroupOffsets 0-0 0-0 0-0 0',
      '92 DeleteShareGroupOffsets 0-0 0-0 0-0 0',
      '93 StreamsGroupTopologyDescriptionUpdate 0-0 0-0 0-0 0',
      '94 UnregisterController 0-0 0-0 0-0 0',
    ].join('\n'),
  );
});

test('request and response of an API agree', () => {
  for (const { key, name, request, response } of apis) {
    expect([request.name, response.name]).toEqual([`${name}Request`, `${name}Response`]);
    expect([request.apiKey, response.apiKey]).toEqual([key, key]);
    expect(response.versions).toEqual(request.versions);
  }
});

test('apiByKey finds only the APIs that exist', () => {
  expect(apiByKey(3)?.name).toBe('Metadata');
  expect([-1, 4, 95, 32767, 1.5].map(apiByKey)).toEqual([
    undefined,
    undefined,
    undefined,
    undefined,
    undefined,
  ]);
  const produce = apiByKey(0)!;
  expect([-1, 0, 13, 14].map((version) => isServedVersion(produce, version))).toEqual([
    false,
    true,
    true,
    false,
  ]);
});

interface Advertised {
  readonly key: number;
  readonly name: string;
  readonly min: number;
  readonly max: number;
}

/** With `as.version` 4.4. Kafka 4 lists Produce from version 0, which it does not serve. */
const advertisedHere: readonly Advertised[] = apis.map(({ key, name, current: [min, max] }) => ({
  key,
  name,
  min: name === 'Produce' ? 0 : min,
  max,
}));

test('the running Kafka advertises the same', () => {
  const recorded = JSON.parse(readFileSync(RECORDING, 'utf8')) as Advertised[];
  expect(advertisedHere.filter(({ key }) => !TELEMETRY_KEYS.includes(key))).toEqual(recorded);
});

testOracle("the advertised versions are those that Kafka's classes define for a broker listener", () => {
  const apache = JSON.parse(readOracle('api-keys.json')) as {
    key: number;
    message: string;
    advertised?: { BROKER?: { min: number; max: number } };
  }[];
  const expected = apache.flatMap(({ key, message, advertised }) =>
    advertised?.BROKER === undefined ? [] : [{ key, name: message, ...advertised.BROKER }],
  );
  expect(advertisedHere).toEqual(expected);
});

testOracle('schemas reach from the oldest to the latest version of Apache', () => {
  const apache = JSON.parse(readOracle('api-keys.json')) as Record<string, unknown>[];
  const flexibleFrom = (message: Message) =>
    message.flexibleFrom > message.versions[1] ? null : message.flexibleFrom;
  for (const { key, name, current, request, response } of apis) {
    expect(apache.find((one) => one.key === key)).toMatchObject({
      message: name,
      oldestVersion: current[0],
      latestVersion: request.versions[1],
      requestFlexibleFrom: flexibleFrom(request),
      responseFlexibleFrom: flexibleFrom(response),
    });
  }
});
