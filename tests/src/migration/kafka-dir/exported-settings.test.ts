import { ResourceType } from '../../../../src/config/config-entry';
import { MIRROR_RESOURCE_TYPE, mirrorTopicKeys } from '../../../../src/config/mirror-config';
import { defaultRetention, HOLDS } from '../../../../src/config/retention-settings';
import { schemaValidationKeys } from '../../../../src/config/schema-validation';
import { ownTopicKeys } from '../../../../src/config/topic-keys';
import { emptyImage, resourceKey } from '../../../../src/metadata/image';
import type { TopicImage } from '../../../../src/metadata/types';
import { kraftRecords } from '../../../../src/migration/kafka-dir/export/kraft-records';
import { type OldRecords, withoutHolds } from '../../../../src/migration/kafka-dir/export/retention';
import { topicIdOf } from './support/kafka-files';

test.each([
  ['log.retention.ms', '', true],
  ['log.retention.ms', '1', false],
  ['registry.port', '', false],
  [[...ownTopicKeys][0]!, '', false],
  [schemaValidationKeys[0]!.name, '', false],
  [mirrorTopicKeys[0]!.name, '', false],
])('%s of broker "%s" is either exported (%s) or named in a warning', (key, name, isExported) => {
  const empty = emptyImage('c');
  const resource = { type: ResourceType.broker, name, configs: new Map([[key, '1']]) };
  const resources = empty.resources.edit();
  resources.set('broker', resource);
  const image = { ...empty, resources: resources.done() };
  const warnings: string[] = [];
  const records = kraftRecords(
    { defaults: new Map(), image, nextProducerId: 0, nodeId: 1, topics: [] },
    (text) => warnings.push(text),
  );
  expect(Buffer.concat(records.flat()).includes(key)).toBe(isExported);
  expect(warnings.join().includes(key)).toBe(!isExported);
});

test.each([
  [MIRROR_RESOURCE_TYPE, 'm', ['key'], /^Skipping the mirror m\. Its topics become ordinary ones$/],
  [MIRROR_RESOURCE_TYPE, 'm', [], /^$/],
  [ResourceType.group, '', ['key'], /^Skipping the settings .*: key$/],
])('a resource of type %i named "%s" with %j is not exported', (type, name, keys, expected) => {
  const empty = emptyImage('c');
  const resources = empty.resources.edit();
  resources.set('resource', { type, name, configs: new Map(keys.map((key) => [key, '1'])) });
  const image = { ...empty, resources: resources.done() };
  const warn = jest.fn();
  // The metadata version is the only record.
  expect(
    kraftRecords({ defaults: new Map(), image, nextProducerId: 0, nodeId: 1, topics: [] }, warn),
  ).toHaveLength(1);
  expect(warn.mock.calls.join()).toMatch(expected);
});

test.each([
  ['t', 1],
  ['__consumer_offsets', 0],
])("%s loses all of Pyralog's settings with %i warnings", (name, count) => {
  const configs = new Map([...ownTopicKeys].map((key) => [key, '1']));
  const topics = [
    { topic: { name, id: topicIdOf(name), configs } as unknown as TopicImage, leaderEpochs: [] },
  ];
  const warn = jest.fn();
  expect(
    kraftRecords(
      { defaults: new Map(), image: emptyImage('c'), nextProducerId: 0, nodeId: 1, topics },
      warn,
    ).at(-1),
  ).toHaveLength(1);
  expect(warn).toHaveBeenCalledTimes(count);
});

test.each([
  ['segment.bytes', '1048576', true],
  ['segment.bytes', '100', false],
  ['log.segment.bytes', '100', false],
  ['message.downconversion.enable', 'true', false],
  ['plugin.setting', 'any', true],
])('%s=%s is exported for Kafka 4: %s', (key, value, isExported) => {
  const topic = { name: 't', id: topicIdOf('t'), configs: new Map([[key, value]]) } as unknown as TopicImage;
  const warn = jest.fn();
  const records = kraftRecords(
    {
      defaults: new Map(),
      image: emptyImage('c'),
      nextProducerId: 0,
      nodeId: 1,
      topics: [{ topic, leaderEpochs: [] }],
    },
    warn,
  );
  expect([Buffer.concat(records.flat()).includes(key), warn.mock.calls.length]).toEqual([
    isExported,
    isExported ? 0 : 1,
  ]);
});

test.each([
  ['retention.ms', '-1'],
  ['cleanup.policy', ''],
])(
  'the user chooses whether a hold of %s is exported as "%s", unless a setting of all brokers overrules it',
  (key, plain) => {
    const exported = (choice?: OldRecords, ofAll: [string, string][] = []) => {
      const empty = emptyImage('c');
      const resources = empty.resources.edit();
      const resource = { type: ResourceType.broker, name: '', configs: new Map(ofAll) };
      resources.set(resourceKey(ResourceType.broker, ''), resource);
      const configs = new Map(Object.entries({ [key]: HOLDS[key]!, 'segment.ms': '1' }));
      const topic = { name: 't', configs } as unknown as TopicImage;
      return Object.fromEntries(
        withoutHolds({ ...empty, resources: resources.done() }, topic, choice).configs,
      );
    };
    expect(() => exported()).toThrow(`Add --old-records keep to give such topics ${key}=${plain}, or`);
    expect(exported('keep')).toEqual({ [key]: plain, 'segment.ms': '1' });
    expect(exported('expire')).toEqual({ 'segment.ms': '1' });
    for (const choice of [undefined, 'keep'] as const)
      expect(exported(choice, [[`log.${key}`, defaultRetention(`log.${key}`)]])).toEqual({
        'segment.ms': '1',
      });
  },
);
