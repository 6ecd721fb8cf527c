import { encodeMetadataRecord } from '../../../protocol';
import { ResourceType } from '../../../src/config/config-entry';
import { MIRROR_RESOURCE_TYPE } from '../../../src/config/mirror-config';
import { decodedRecord } from '../../../src/data-dir/decode';
import { METADATA_TOPIC_NAME } from '../../../src/metadata/topic-names';

const configRecord = (resourceType: number, name: string, value: string | null): Buffer =>
  encodeMetadataRecord('ConfigRecord', { resourceType, resourceName: '1', name, value });

const decoded = (value: Buffer) =>
  decodedRecord(METADATA_TOPIC_NAME, { offset: 0, timestamp: 0, key: null, value, headers: [] }, false)!;

const shown = (...setting: Parameters<typeof configRecord>): unknown =>
  (decoded(configRecord(...setting)).value as { value: unknown }).value;

test.each([
  [ResourceType.broker, 'log.retention.ms', '5', '5'],
  [ResourceType.broker, 'ssl.keystore.password', 'secret', 'hidden'],
  [ResourceType.broker, 'ssl.keystore.password', null, null],
  [ResourceType.broker, 'sasl.oauthbearer.jwks.endpoint.url', 'https://a:b@c/d', 'https://[hidden]@c/d'],
  [ResourceType.topic, 'retention.ms', '5', '5'],
  [MIRROR_RESOURCE_TYPE, 'sasl.username', 'ada', 'ada'],
  [MIRROR_RESOURCE_TYPE, 'sasl.password', 'secret', 'hidden'],
])('a dump shows the setting %i %s=%s as %s', (resourceType, name, value, expected) => {
  expect(shown(resourceType, name, value)).toBe(expected);
});

test('a dump hides a metadata record that it cannot read', () => {
  const record = configRecord(ResourceType.broker, 'ssl.keystore.password', 'secret');
  expect(decoded(record.subarray(0, -1))).toMatchObject({
    name: expect.stringMatching(/^unreadable/),
    value: 'hidden',
  });
});
