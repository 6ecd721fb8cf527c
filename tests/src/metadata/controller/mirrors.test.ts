import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { MIRROR_RESOURCE_TYPE } from '../../../../src/config/mirror-config';
import { alterConfigs } from '../../../../src/metadata/controller/configs';
import { updateFeatures } from '../../../../src/metadata/controller/features';
import { planMirror } from '../../../../src/metadata/controller/mirrors';
import { checkReleases } from '../../../../src/metadata/controller/releases';
import { emptyImage, ImageEdit } from '../../../../src/metadata/image';
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
} from '../../../../src/metadata/records';
import type { BrokerImage } from '../../../../src/metadata/types';

const TOPIC_ID = '00000000-0000-0000-0000-000000000007';
const DEFINITION = { 'bootstrap.servers': 'kafka:9092', topics: '*' };
const older: BrokerImage = {
  id: 2,
  incarnation: TOPIC_ID,
  epoch: 0,
  endpoints: [],
  rack: null,
  isFenced: false,
  olderShareLevel: 1,
};

function imageOf(state: string, ...more: readonly MetadataRecord[]) {
  const edit = new ImageEdit(emptyImage('cluster'));
  edit.apply({ kind: 'feature-level', name: 'share.version', level: 2 });
  edit.apply({ kind: 'topic', topicId: TOPIC_ID, name: 'orders' });
  edit.apply({ kind: 'topic-config', topicName: 'orders', name: 'mirror.name', value: 'old' });
  for (const [name, value] of Object.entries({ ...DEFINITION, state, 'sasl.password': 'secret' }))
    edit.apply({
      kind: 'resource-config',
      resourceType: MIRROR_RESOURCE_TYPE,
      resourceName: 'old',
      name,
      value,
    });
  for (const record of more) edit.apply(record);
  return edit.done(1);
}

type Image = ReturnType<typeof imageOf>;

function resourceOf(values: Record<string, string | null>, isOfMirror: boolean) {
  const changes = Object.entries(values).map(
    ([name, value]) => ({ name, value, operation: value === null ? 'delete' : 'set' }) as const,
  );
  return { type: MIRROR_RESOURCE_TYPE, name: 'old', changes, replacesAll: false, isOfMirror };
}

function plan(image: Image, values: Record<string, string | null>, isOfMirror = false): string {
  const result = planMirror(image, resourceOf(values, isOfMirror));
  return 'errorCode' in result ? result.errorMessage! : [...result.keys()].sort().join();
}

const CLAIM = `claim.${TOPIC_ID}.0`;

test.each([
  [
    'a new address drops the password',
    'mirroring',
    DEFINITION,
    false,
    /^bootstrap.servers,generation,state,topics$/,
  ],
  [
    'a client cannot claim',
    'mirroring',
    { ...DEFINITION, [CLAIM]: 'mirroring 1 1' },
    false,
    /^Unknown mirror config/,
  ],
  [
    'a client cannot skip the promotion',
    'mirroring',
    { state: 'promoted' },
    false,
    /only be set to 'promoting'/,
  ],
  ['a mirror with topics stays', 'mirroring', { state: null }, false, /has topics/],
  ['a promotion cannot be undone', 'promoting', DEFINITION, false, /is being promoted/],
  ['a current claim is stored', 'mirroring', { [CLAIM]: 'mirroring 1 1' }, true, /,claim\./],
  ['an outdated claim is rejected', 'promoting', { [CLAIM]: 'mirroring 1 1' }, true, /has changed meanwhile/],
  ['a promotion ends after its topics', 'promoting', { state: 'promoted' }, true, /has changed meanwhile/],
])('%s', (_title, state, values, isOfMirror, expected) => {
  expect(plan(imageOf(state), values, isOfMirror)).toMatch(expected);
});

describe('pyralog.mirror.version', () => {
  const LEVEL = { kind: 'feature-level', name: 'pyralog.mirror.version', level: 1 } as const;
  const withoutLevel: MetadataRecord = {
    kind: 'register-broker',
    broker: { ...older, olderShareLevel: undefined, olderMirrorLevel: 0 },
  };
  const recordsOf = (image: Image, values: Record<string, string>, validateOnly = false) =>
    alterConfigs(
      { image },
      { nodeId: 1, resources: [resourceOf(values, CLAIM in values)], validateOnly },
      { config: defaultBrokerConfig() },
    ).records;

  test('is finalized before the first definition, and only then', () => {
    expect(recordsOf(imageOf('mirroring'), DEFINITION)[0]).toEqual(LEVEL);
    expect(recordsOf(imageOf('mirroring'), DEFINITION, true)).toEqual([]);
    expect(recordsOf(imageOf('mirroring', LEVEL), DEFINITION)).not.toContainEqual(LEVEL);
  });

  test('waits for every node', () => {
    const mixed = imageOf('mirroring', withoutLevel);
    expect(checkReleases(mixed, recordsOf(mixed, DEFINITION))?.errorMessage).toBe(
      'Broker 2 runs an older release, which does not support pyralog.mirror.version 1.',
    );
  });

  test('keeps older nodes out, and cannot be lowered', () => {
    const image = imageOf('promoted', LEVEL);
    expect(checkReleases(image, [withoutLevel])?.errorMessage).toContain(
      'pyralog.mirror.version 1 of the cluster',
    );
    const updates = [{ name: LEVEL.name, level: 0, upgradeType: 'unsafe-downgrade' }] as const;
    expect(updateFeatures({ image }, { updates, validateOnly: false }).response.errorMessage).toContain(
      'The metadata log is written for level 1',
    );
  });

  test('is part of a stored registration', () => {
    expect(decodeMetadataRecord(encodeMetadataRecord(withoutLevel), 0)).toEqual(withoutLevel);
  });

  test('a mirror from before this level continues', () => {
    const mixed = imageOf('mirroring', withoutLevel);
    const claim = recordsOf(mixed, { [CLAIM]: 'mirroring 1 1' });
    expect([claim.length, checkReleases(mixed, [...claim, withoutLevel])]).toEqual([1, null]);
  });
});

test('the stored form of a setting of a mirror stays readable', () => {
  const stored = Buffer.concat([Buffer.from([1, 4, 0, 109, 4]), Buffer.from('old\x06state\x0amirroring\0')]);
  expect(decodeMetadataRecord(stored, 0)).toEqual({
    kind: 'resource-config',
    resourceType: MIRROR_RESOURCE_TYPE,
    resourceName: 'old',
    name: 'state',
    value: 'mirroring',
  });
});
