import { MIRROR_RESOURCE_TYPE } from '../../../../src/config/mirror-config';
import { checkBrokerMirrors, planMirror } from '../../../../src/metadata/controller/mirrors';
import { emptyImage, ImageEdit } from '../../../../src/metadata/image';
import { decodeMetadataRecord, type MetadataRecord } from '../../../../src/metadata/records';
import type { BrokerImage } from '../../../../src/metadata/types';

const TOPIC_ID = '00000000-0000-0000-0000-000000000007';
const DEFINITION = { 'bootstrap.servers': 'kafka:9092', topics: '*' };
const older: BrokerImage = {
  id: 2,
  incarnation: '',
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

function plan(
  image: ReturnType<typeof imageOf>,
  values: Record<string, string | null>,
  isOfMirror = false,
): string {
  const changes = Object.entries(values).map(
    ([name, value]) => ({ name, value, operation: value === null ? 'delete' : 'set' }) as const,
  );
  const result = planMirror(image, {
    type: MIRROR_RESOURCE_TYPE,
    name: 'old',
    changes,
    replacesAll: false,
    isOfMirror,
  });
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

test('mirrors and older releases exclude each other', () => {
  expect(plan(imageOf('mirroring', { kind: 'register-broker', broker: older }), DEFINITION)).toContain(
    'Broker 2 runs an older release',
  );
  expect(
    plan(imageOf('mirroring', { kind: 'feature-level', name: 'share.version', level: 1 }), DEFINITION),
  ).toContain('cluster upgrade');
  expect(checkBrokerMirrors(older, imageOf('promoted'))?.errorMessage).toContain(
    'does not support mirror old',
  );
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
