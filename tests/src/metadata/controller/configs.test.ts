import { errorName } from '../../../../protocol';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { alterConfigs } from '../../../../src/metadata/controller/configs';
import type { MetadataRecord } from '../../../../src/metadata/records';
import type { AlteredResource, ConfigOperation } from '../../../../src/metadata/types';
import { applyRecords, metadataMachine } from '../support';

const operations: Readonly<Record<string, ConfigOperation>> = { '=': 'set', '+': 'append', '-': 'subtract' };
const types: Readonly<Record<string, number>> = { topic: 2, broker: 4, loggers: 8, metrics: 16, group: 32 };

/** `topic:t retention.ms=5 cleanup.policy+compact !flush.ms`: a resource and its changes; `!` deletes. */
function resource(text: string, replacesAll = false): AlteredResource {
  const [head, ...words] = text.split(' ');
  const [type, name] = head!.split(':');
  const changes = words.map((word) => {
    if (word.startsWith('!')) return { name: word.slice(1), operation: 'delete' as const, value: null };
    const [, key, sign, value] = /^(.*?)([=+?-])(.*)$/.exec(word)!;
    return { name: key!, operation: operations[sign!] ?? null, value: value === 'null' ? null : value! };
  });
  return { type: types[type!] ?? 99, name: name!, changes, replacesAll };
}

function written(record: MetadataRecord): string {
  if (record.kind === 'topic-config') return `topic:${record.topicName} ${record.name}=${record.value}`;
  if (record.kind !== 'resource-config') return record.kind;
  return `${record.resourceType}:${record.resourceName} ${record.name}=${record.value}`;
}

/** The results, then the records. */
function alter(
  before: readonly MetadataRecord[],
  resources: readonly AlteredResource[],
  validateOnly = false,
  nodeId = 1,
) {
  const machine = metadataMachine({ brokers: [1], topics: { t: 1 } });
  applyRecords(machine, before);
  const { records, response } = alterConfigs(
    machine,
    { nodeId, resources, validateOnly },
    { config: defaultBrokerConfig() },
  );
  return [...response.map(({ errorCode }) => errorName(errorCode)), ...records.map(written)];
}

const set = (name: string, value: string): MetadataRecord => ({
  kind: 'topic-config',
  topicName: 't',
  name,
  value,
});

test('SET, DELETE, APPEND and SUBTRACT of a topic', () => {
  const before = [set('retention.ms', '5'), set('cleanup.policy', 'compact')];
  const one = (text: string) => alter(before, [resource(text)]);
  expect(one('topic:t segment.ms=7 !retention.ms')).toEqual([
    'NONE',
    'topic:t segment.ms=7',
    'topic:t retention.ms=null',
  ]);
  // Unchanged settings are not written, and deleting a setting that is not set is allowed for unknown names.
  expect(one('topic:t retention.ms=5 !flush.ms !no.such.key')).toEqual(['NONE']);
  expect(one('topic:t cleanup.policy+delete')).toEqual(['NONE', 'topic:t cleanup.policy=compact,delete']);
  // APPEND adds no duplicates.
  expect(one('topic:t cleanup.policy+compact')).toEqual(['NONE']);
  expect(one('topic:t cleanup.policy-compact')).toEqual(['NONE', 'topic:t cleanup.policy=']);
  expect(one('topic:t cleanup.policy-delete')).toEqual(['NONE']);
});

test('a list that is not set is extended and shortened from its default', () => {
  expect(alter([], [resource('topic:t cleanup.policy+compact')])).toEqual([
    'NONE',
    'topic:t cleanup.policy=delete,compact',
  ]);
  expect(alter([], [resource('topic:t cleanup.policy-delete')])).toEqual(['NONE', 'topic:t cleanup.policy=']);
  expect(alter([], [resource('topic:t leader.replication.throttled.replicas+0:1,1:1')])).toEqual([
    'NONE',
    'topic:t leader.replication.throttled.replicas=0:1,1:1',
  ]);
  expect(alter([], [resource('broker: log.cleanup.policy+compact')])).toEqual([
    'NONE',
    '4: log.cleanup.policy=delete,compact',
  ]);
});

const refusals: readonly (readonly [what: string, error: string])[] = [
  ['topic:t retention.ms+1', 'INVALID_CONFIG'],
  ['topic:t retention.ms-1', 'INVALID_CONFIG'],
  ['topic:t no.such.key+1', 'INVALID_CONFIG'],
  ['topic:t no.such.key=1', 'INVALID_CONFIG'],
  ['topic:t retention.ms=soon', 'INVALID_CONFIG'],
  ['topic:t cleanup.policy=delete,', 'INVALID_CONFIG'],
  ['topic:t remote.storage.enable=true', 'INVALID_CONFIG'],
  ['topic:t min.compaction.lag.ms=10 max.compaction.lag.ms=5', 'INVALID_CONFIG'],
  ['topic:t retention.ms=null', 'INVALID_REQUEST'],
  ['topic:t cleanup.policy+null', 'INVALID_REQUEST'],
  ['topic:t retention.ms=1 !retention.ms', 'INVALID_REQUEST'],
  ['topic:t retention.ms?1', 'UNKNOWN_SERVER_ERROR'],
  ['topic:missing retention.ms=1', 'UNKNOWN_TOPIC_OR_PARTITION'],
  ['topic:missing', 'UNKNOWN_TOPIC_OR_PARTITION'],
  ['topic:missing retention.ms=soon', 'INVALID_CONFIG'],
  ['topic:a/b retention.ms=1', 'INVALID_TOPIC_EXCEPTION'],
  ['topic:a/b retention.ms+1', 'INVALID_CONFIG'],
  ['topic: retention.ms=1', 'INVALID_REQUEST'],
  ['broker:1 num.partitions=3', 'INVALID_REQUEST'],
  ['broker:1 log.retention.ms=soon', 'INVALID_REQUEST'],
  ['broker:1 log.retention.ms+1', 'INVALID_CONFIG'],
  ['broker:1 no.such.key+1', 'INVALID_CONFIG'],
  ['broker:1 log.retention.ms?1', 'INVALID_REQUEST'],
  ['broker:2 log.retention.ms=1', 'INVALID_REQUEST'],
  ['broker:one log.retention.ms=1', 'INVALID_REQUEST'],
  ['broker: sasl.jaas.config=x', 'INVALID_REQUEST'],
  ['group: share.auto.offset.reset=earliest', 'INVALID_REQUEST'],
  ['group:g no.such.key=1', 'INVALID_CONFIG'],
  ['group:g share.auto.offset.reset+x', 'INVALID_CONFIG'],
  ['metrics: interval.ms=1000', 'INVALID_REQUEST'],
  ['metrics:m interval.ms=1', 'INVALID_REQUEST'],
  ['metrics:m match=x', 'INVALID_CONFIG'],
  ['metrics:m metrics+x', 'INVALID_CONFIG'],
  ['loggers:1 root=INFO', 'INVALID_REQUEST'],
  ['other:x k=v', 'INVALID_REQUEST'],
];
test.each(refusals)('%s is %s', (what, error) => {
  expect(alter([], [resource(what)])).toEqual([error]);
});

test('each resource succeeds or fails separately, and as a whole', () => {
  expect(
    alter(
      [],
      [
        resource('topic:t retention.ms=7 segment.ms=soon'),
        resource('group:t share.auto.offset.reset=earliest'),
        resource('broker: log.retention.ms=9'),
      ],
    ),
  ).toEqual([
    'INVALID_CONFIG',
    'NONE',
    'NONE',
    '32:t share.auto.offset.reset=earliest',
    '4: log.retention.ms=9',
  ]);
});

test('a duplicate resource is refused both times', () => {
  expect(
    alter(
      [],
      [resource('topic:t retention.ms=7'), resource('topic:t segment.ms=7'), resource('metrics:t metrics=*')],
    ),
  ).toEqual(['INVALID_REQUEST', 'INVALID_REQUEST', 'NONE', '16:t metrics=*']);
});

test('validateOnly writes nothing and gives the same results', () => {
  const resources = [resource('topic:t retention.ms=7'), resource('group:g x=1')];
  expect(alter([], resources, true)).toEqual(['NONE', 'INVALID_CONFIG']);
});

test('AlterConfigs replaces all settings', () => {
  const before = [set('retention.ms', '5'), set('cleanup.policy', 'compact')];
  expect(alter(before, [resource('topic:t segment.ms=7 retention.ms=5', true)])).toEqual([
    'NONE',
    'topic:t segment.ms=7',
    'topic:t cleanup.policy=null',
  ]);
  expect(alter(before, [resource('topic:t', true)])).toEqual([
    'NONE',
    'topic:t retention.ms=null',
    'topic:t cleanup.policy=null',
  ]);
  // An invalid setting that is replaced has no effect.
  const both = [set('min.compaction.lag.ms', '10')];
  expect(alter(both, [resource('topic:t max.compaction.lag.ms=5', true)])[0]).toBe('NONE');
  expect(alter(both, [resource('topic:t max.compaction.lag.ms=5')])[0]).toBe('INVALID_CONFIG');
});

// Settings for all brokers affect what is valid for one broker, also within one request.
test('settings of a broker and of all brokers are checked together', () => {
  const overrides: MetadataRecord = {
    kind: 'resource-config',
    resourceType: 4,
    resourceName: '',
    name: 'max.connections.per.ip.overrides',
    value: '10.0.0.1:5',
  };
  expect(alter([], [resource('broker:1 max.connections.per.ip=0')])).toEqual(['INVALID_REQUEST']);
  expect(alter([overrides], [resource('broker:1 max.connections.per.ip=0')])[0]).toBe('NONE');
  expect(
    alter(
      [overrides],
      [resource('broker: !max.connections.per.ip.overrides'), resource('broker:1 max.connections.per.ip=0')],
    ).slice(0, 2),
  ).toEqual(['NONE', 'INVALID_REQUEST']);
});

test('the settings of a broker are altered only through that broker', () => {
  const one = (text: string, nodeId: number) => alter([], [resource(text)], false, nodeId);
  expect(one('broker:2 log.retention.ms=5', 2)).toEqual(['NONE', '4:2 log.retention.ms=5']);
  expect(one('broker:1 log.retention.ms=5', 2)).toEqual(['INVALID_REQUEST']);
});

test('a controller listener alters the settings of other registered brokers, but sets none of their TLS', () => {
  const machine = metadataMachine({ brokers: [1, 2], topics: {} });
  const key = 'listener.name.a.ssl.keystore.location';
  applyRecords(machine, [
    { kind: 'resource-config', resourceType: 4, resourceName: '2', name: key, value: '/a' },
  ]);
  const one = (text: string, isForAllNodes = true) => {
    const request = { nodeId: 1, resources: [resource(text)], validateOnly: false, isForAllNodes };
    const { records, response } = alterConfigs(machine, request, { config: defaultBrokerConfig() });
    return [errorName(response[0]!.errorCode), ...records.map(written)];
  };
  const rate = 'leader.replication.throttled.rate=5';
  expect(one(`broker:2 ${rate}`)).toEqual(['NONE', `4:2 ${rate}`]);
  expect(one(`broker:2 ${rate}`, false)).toEqual(['INVALID_REQUEST']);
  expect(one(`broker:3 ${rate}`)).toEqual(['BROKER_ID_NOT_REGISTERED']);
  expect(one(`broker:2 ${key}=/b`)).toEqual(['INVALID_REQUEST']);
  expect(one(`broker:2 !${key}`)).toEqual(['NONE', `4:2 ${key}=null`]);
});
