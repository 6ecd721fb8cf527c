/** Controller rules for mirrors and their topics. A mirror's state only moves forward. */
import { ErrorCode } from '../../../protocol';
import {
  isLocalTopicKey,
  MIRROR_GENERATION,
  MIRROR_NAME,
  MIRROR_RESOURCE_TYPE,
  MIRROR_SOURCE_TOPIC_ID,
  MIRROR_STATE,
  mirrorScopeKeys,
  mirrorSourceKeys,
} from '../../config/mirror-config';
import { sourceValue } from '../../config/topic-config';
import { type ApiError, refused } from '../api-error';
import { MIRROR_VERSION, MIRROR_VERSION_LEVEL, supportsMirrors } from '../features';
import { configsOf } from '../image';
import type { MetadataRecord } from '../records';
import type { AlteredResource, GrownTopic, MetadataImage, TopicImage } from '../types';

type Settings = ReadonlyMap<string, string>;

const invalid = (message: string): ApiError => refused(ErrorCode.INVALID_CONFIG, message);

const stateOf = (image: MetadataImage, name: string): string | undefined =>
  configsOf(image, MIRROR_RESOURCE_TYPE, name).get(MIRROR_STATE);

const hasTopics = ({ topicsByName }: MetadataImage, name: string): boolean =>
  [...topicsByName.values()].some(({ configs }) => configs.get(MIRROR_NAME) === name);

/** Clients record the results of `verify`, at most one for each partition. */
function isDifferenceKey({ topicsById }: MetadataImage, key: string): boolean {
  const [, topicId = '', index] = /^differs\.([^.]+)\.(0|[1-9]\d*)$/.exec(key) ?? [];
  return topicsById.get(topicId)?.partitions[Number(index)] !== undefined;
}

/** Returns the settings of the mirror after the request. */
export function planMirror(image: MetadataImage, resource: AlteredResource): Settings | ApiError {
  const { changes, name } = resource;
  if (!/^[\w.-]{1,100}$/.test(name))
    return invalid("The name of a mirror has 1 to 100 ASCII letters, digits, '.', '_' and '-'.");
  if (resource.replacesAll || changes.some(({ operation }) => operation !== 'set' && operation !== 'delete'))
    return invalid('The settings of a mirror can only be set and deleted, with IncrementalAlterConfigs.');
  const isVerification = changes.length > 0 && changes.every((change) => isDifferenceKey(image, change.name));
  if (resource.isOfMirror === true || isVerification) return planProgress(image, resource);
  const [first] = changes;
  if (changes.length !== 1 || first!.name !== MIRROR_STATE) return planDefinition(image, resource);
  const state = stateOf(image, name);
  if (state === undefined) return invalid(`There is no mirror ${name}.`);
  if (first!.operation === 'delete')
    return hasTopics(image, name) ? invalid(`Mirror ${name} has topics: promote it first.`) : new Map();
  if (first!.value !== 'promoting') return invalid("The state of a mirror can only be set to 'promoting'.");
  const before = configsOf(image, MIRROR_RESOURCE_TYPE, name);
  return state === 'mirroring' ? new Map(before).set(MIRROR_STATE, 'promoting') : before;
}

/**
 * The record that finalizes the feature level, if a mirror is defined without it. It is committed with the definition,
 * so `checkReleases` rejects both while any node lacks the level.
 */
export function mirrorLevelRecords(
  { features }: MetadataImage,
  records: readonly MetadataRecord[],
): MetadataRecord[] {
  const isDefinition = (record: MetadataRecord): boolean =>
    record.kind === 'resource-config' &&
    record.resourceType === MIRROR_RESOURCE_TYPE &&
    record.name === MIRROR_GENERATION &&
    record.value !== null;
  return supportsMirrors(features) || !records.some(isDefinition)
    ? []
    : [{ kind: 'feature-level', name: MIRROR_VERSION, level: MIRROR_VERSION_LEVEL }];
}

/** A definition replaces the earlier one as a whole, so that a stored password cannot be sent to another address. */
function planDefinition(image: MetadataImage, { changes, name }: AlteredResource): Settings | ApiError {
  const state = stateOf(image, name);
  if (state === 'promoting') return invalid(`Mirror ${name} is being promoted.`);
  if (state === 'promoted')
    return invalid(`Mirror ${name} is promoted: choose another name, or remove it first.`);
  const before = configsOf(image, MIRROR_RESOURCE_TYPE, name);
  const after = new Map(before);
  const keys = [...mirrorSourceKeys, ...mirrorScopeKeys];
  for (const key of keys) after.delete(key);
  for (const { name: key, operation, value } of changes) {
    if (!keys.includes(key)) return invalid(`Unknown mirror config name: ${key}`);
    if (operation === 'set') after.set(key, value!);
  }
  const missing = ['bootstrap.servers', 'topics'].find((key) => !after.get(key));
  if (missing !== undefined) return invalid(`A mirror needs ${missing}.`);
  if (!/^[1-9]\d{0,3}$/.test(after.get('replication.factor') ?? '1'))
    return invalid('replication.factor must be a number from 1 to 9999.');
  const generation = Number(before.get(MIRROR_GENERATION) ?? 0) + 1;
  return after.set(MIRROR_STATE, 'mirroring').set(MIRROR_GENERATION, String(generation));
}

/** A broker's metadata may be outdated. Its claim is accepted only in the state that the claim's value begins with. */
function planProgress(image: MetadataImage, { changes, name }: AlteredResource): Settings | ApiError {
  const state = stateOf(image, name);
  const outdated = invalid(`Mirror ${name} has changed meanwhile.`);
  if (state === undefined || state === 'promoted') return outdated;
  const after = new Map(configsOf(image, MIRROR_RESOURCE_TYPE, name));
  for (const { name: key, value } of changes) {
    const [kind, topicId = ''] = key.split('.');
    if (value === null) after.delete(key);
    else if (key === MIRROR_STATE) {
      if (state !== 'promoting' || hasTopics(image, name)) return outdated;
      after.set(key, value);
    } else if (image.topicsById.get(topicId)?.configs.get(MIRROR_NAME) !== name) return outdated;
    else if (kind === 'claim' && !value.startsWith(`${state} `)) return outdated;
    else after.set(key, value);
  }
  return after;
}

/** Clients may change the local settings of a mirrored topic, and state the source's retention. The mirror would undo the rest. */
export function checkMirroredTopic(
  { isOfMirror, name }: Pick<AlteredResource, 'isOfMirror' | 'name'>,
  before: Settings,
  after: Settings,
  image: MetadataImage,
): ApiError | null {
  const mirror = before.get(MIRROR_NAME);
  if (isOfMirror === true) {
    const state = stateOf(image, mirror ?? after.get(MIRROR_NAME) ?? '');
    const isNew = !image.topicsByName.has(name);
    const expected = after.has(MIRROR_NAME) ? 'mirroring' : 'promoting';
    return (isNew || mirror !== undefined) && state === expected
      ? null
      : invalid(`The mirror of ${name} has changed meanwhile.`);
  }
  const changed = [...before.keys(), ...after.keys()].filter((key) => before.get(key) !== after.get(key));
  const own = changed.find((key) => key === MIRROR_NAME || key === MIRROR_SOURCE_TOPIC_ID);
  if (own !== undefined) return invalid(`Only pyralog mirror changes ${own}.`);
  const copied = changed.find((key) => !isLocalTopicKey(key) && after.get(key) !== sourceValue(key, before));
  if (mirror === undefined || copied === undefined) return null;
  return invalid(`Mirror ${mirror} copies ${copied} of ${name} from its source: change it there.`);
}

/** A partition that the source lacks could never be copied, and would change the partitions of keys. */
export function checkMirroredPartitions(
  { configs, name }: TopicImage,
  { isOfMirror }: GrownTopic,
): ApiError | null {
  const mirror = configs.get(MIRROR_NAME);
  if (mirror === undefined || isOfMirror === true) return null;
  return refused(
    ErrorCode.POLICY_VIOLATION,
    `Mirror ${mirror} copies the partitions of ${name} from its source: add them there.`,
  );
}
