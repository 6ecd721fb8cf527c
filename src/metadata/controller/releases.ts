/** Keeps records out of the metadata log that a broker of an older release could not read. */

import { ErrorCode } from '../../../protocol';
import { DRAINED_BROKERS } from '../../config/own-keys';
import { type ApiError, refused } from '../api-error';
import {
  FIRST_RELEASE_LEVEL,
  METADATA_VERSION,
  MIRROR_VERSION,
  SHARE_VERSION,
  servesMoves,
  TRANSACTION_VERSION,
  UPGRADE_ADVICE,
} from '../features';
import type { MetadataRecord } from '../records';
import type { MetadataImage } from '../types';
import { checkBrokerMirrors } from './mirrors';
import { checkBrokerValidates } from './schema-validation';

function isOfFirstRelease(record: MetadataRecord): boolean {
  switch (record.kind) {
    case 'feature-level':
      if (record.name === METADATA_VERSION) return record.level <= FIRST_RELEASE_LEVEL;
      return record.name === TRANSACTION_VERSION || record.level === 0;
    case 'partition':
      return record.transition === undefined;
    case 'register-broker':
    case 'unregister-broker':
    case 'topic':
    case 'topic-config':
    case 'resource-config':
    case 'producer-ids':
    case 'remove-topic':
    case 'snapshot':
      return true;
    default:
      return false;
  }
}

/** Features whose highest level a broker announces, and the field that has it if it is lower than in this release. */
const ANNOUNCED = [
  [SHARE_VERSION, 'olderShareLevel'],
  [MIRROR_VERSION, 'olderMirrorLevel'],
] as const;

/** Rejects a level that a broker does not support, and a broker that does not support the current level. */
function checkLevel(
  { features, nodes }: Pick<MetadataImage, 'features' | 'nodes'>,
  record: MetadataRecord,
  [name, field]: (typeof ANNOUNCED)[number],
): ApiError | null {
  if (record.kind === 'feature-level' && record.name === name) {
    const { level } = record;
    const older = [...nodes.values()].find((node) => (node[field] ?? level) < level);
    if (older === undefined) return null;
    return refused(
      ErrorCode.INVALID_UPDATE_VERSION,
      `Broker ${older.id} runs an older release, which does not support ${name} ${level}.`,
    );
  }
  if (record.kind !== 'register-broker' || record.broker.isFenced) return null;
  const level = features.get(name) ?? 0;
  if ((record.broker[field] ?? level) >= level) return null;
  return refused(
    ErrorCode.UNSUPPORTED_VERSION,
    `Broker ${record.broker.id} runs an older release, which does not support ${name} ${level} of the cluster.`,
  );
}

/** Why these records must not be written; null if all nodes can read them. */
export function checkReleases(
  { features, nodes, resources, topicsByName }: MetadataImage,
  records: readonly MetadataRecord[],
): ApiError | null {
  const isNewest = features.size === 0 || servesMoves(features);
  for (const record of records) {
    const drains =
      record.kind === 'resource-config' && record.name === DRAINED_BROKERS && Boolean(record.value);
    if (drains && !isNewest) return refused(ErrorCode.UNSUPPORTED_VERSION, UPGRADE_ADVICE);
    if (record.kind !== 'register-broker' || record.broker.isFenced) continue;
    const { id, isControllerOnly, olderLevel } = record.broker;
    const unchecked =
      checkBrokerValidates(record.broker, { topicsByName }) ??
      checkBrokerMirrors(record.broker, { resources });
    if (unchecked !== null) return unchecked;
    if (isControllerOnly && !isNewest) return refused(ErrorCode.UNSUPPORTED_VERSION, UPGRADE_ADVICE);
    if (olderLevel !== undefined && isNewest)
      return refused(
        ErrorCode.UNSUPPORTED_VERSION,
        `Broker ${id} runs a release that is older than the metadata.version of the cluster.`,
      );
  }
  for (const record of records) {
    for (const feature of ANNOUNCED) {
      const unsupported = checkLevel({ features, nodes }, record, feature);
      if (unsupported !== null) return unsupported;
    }
  }
  const older = [...nodes.values()].find(({ olderLevel }) => olderLevel !== undefined);
  const unknown = older && records.find((record) => !isOfFirstRelease(record));
  if (older === undefined || unknown === undefined) return null;
  return refused(
    unknown.kind === 'feature-level' ? ErrorCode.INVALID_UPDATE_VERSION : ErrorCode.UNSUPPORTED_VERSION,
    `Broker ${older.id} runs an older release, which does not support this operation.`,
  );
}
