/** Controller operation on finalized feature levels (KIP-584, KIP-778). */
import { ErrorCode } from '../../../protocol';
import { type ApiError, refused } from '../api-error';
import { impliedFeatures, METADATA_VERSION, servedFeatures } from '../features';
import type { MetadataRecord } from '../records';
import type { FeatureUpdate, Result } from '../types';
import type { ControllerOutcome, ControllerState } from './state';

export interface UpdateFeatures {
  readonly updates: readonly FeatureUpdate[];
  readonly validateOnly: boolean;
}

/** Applies all updates or none: the first invalid one is the error for all. */
export function updateFeatures(
  { image }: Pick<ControllerState, 'image'>,
  { updates, validateOnly }: UpdateFeatures,
): ControllerOutcome<Result> {
  const records: MetadataRecord[] = [];
  const isRelease = updates.some(({ name }) => name === METADATA_VERSION);
  for (const update of updates) {
    const { name, level } = update;
    // These are never finalized, so level 0 is what they already have.
    if (impliedFeatures.includes(name) && (level === 0 || (isRelease && level === 1))) continue;
    const present = image.features.get(name) ?? 0;
    const wrong = checkUpdate(update, present);
    if (wrong !== null) return { records: [], response: wrong };
    if (level !== present) records.push({ kind: 'feature-level', name, level });
  }
  return {
    records: validateOnly ? [] : records,
    response: { errorCode: ErrorCode.NONE, errorMessage: null },
  };
}

function checkUpdate({ name, level, upgradeType }: FeatureUpdate, present: number): ApiError | null {
  const wrong = (reason: string): ApiError =>
    refused(
      ErrorCode.INVALID_UPDATE_VERSION,
      `No feature is updated: level ${level} of ${name} cannot be set. ${reason}`,
    );
  if (upgradeType === null) return wrong('The upgrade type is unknown.');
  const served = servedFeatures.find((feature) => feature.name === name);
  if (served === undefined) return wrong('This broker does not support the feature.');
  if (level < 0) return wrong('Levels begin at 0.');
  if (level < served.minLevel || level > served.maxLevel) {
    return wrong(`This broker supports levels ${served.minLevel} to ${served.maxLevel}.`);
  }
  if (level > present && upgradeType !== 'upgrade') return wrong('A downgrade cannot raise the level.');
  if (level >= present) return null;
  if (upgradeType === 'upgrade') return wrong('Lowering the level requires an explicit downgrade.');
  // The metadata log may contain records that need the higher level, and is never rewritten.
  return served.isLowerable ? null : wrong(`The metadata log is written for level ${present}.`);
}
