/** Keeps records out of the metadata log that a broker of an older release could not read. */

import { ErrorCode } from '../../../protocol';
import { type ApiError, refused } from '../api-error';
import { MIRROR_VERSION, SHARE_VERSION } from '../features';
import type { MetadataRecord } from '../records';
import type { MetadataImage } from '../types';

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
export function checkReleases(image: MetadataImage, records: readonly MetadataRecord[]): ApiError | null {
  for (const record of records) {
    for (const feature of ANNOUNCED) {
      const unsupported = checkLevel(image, record, feature);
      if (unsupported !== null) return unsupported;
    }
  }
  return null;
}
