/** Feature levels of the cluster (KIP-584). */
import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  ErrorCode,
  UpdateFeaturesRequest,
  UpdateFeaturesResponse,
} from '../../../protocol';
import { version } from '../../version';
import type { Cluster } from '../cluster';
import type { ClientConnection } from '../connection';
import { check } from '../errors';

export interface Feature {
  readonly name: string;
  /** The levels that the node supports. */
  readonly minVersion: number;
  readonly maxVersion: number;
  /** The finalized level; 0 if the feature is disabled. */
  readonly level: number;
}

/** The features of the connected node. The epoch is -1 if it is unknown. */
export async function describeFeatures(
  connection: ClientConnection,
): Promise<{ readonly epoch: number; readonly features: readonly Feature[] }> {
  const { finalizedFeatures, finalizedFeaturesEpoch, supportedFeatures } = await connection.send(
    { request: ApiVersionsRequest, response: ApiVersionsResponse, versionMax: 4 },
    { clientSoftwareName: 'pyralog', clientSoftwareVersion: version },
  );
  const features = supportedFeatures.map((feature) => ({
    ...feature,
    level: finalizedFeatures.find(({ name }) => name === feature.name)?.maxVersionLevel ?? 0,
  }));
  return { epoch: finalizedFeaturesEpoch, features };
}

export const UpgradeType = { upgrade: 1, safeDowngrade: 2, unsafeDowngrade: 3 } as const;

/** @throws ResponseError */
export async function updateFeatures(
  cluster: Cluster,
  levels: ReadonlyMap<string, number>,
  upgradeType: number = UpgradeType.upgrade,
  validateOnly = false,
): Promise<void> {
  const { timeoutMs } = cluster;
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => ({
    feature,
    maxVersionLevel,
    upgradeType,
    allowDowngrade: upgradeType !== UpgradeType.upgrade,
  }));
  const connection = await cluster.any();
  const exchange = { request: UpdateFeaturesRequest, response: UpdateFeaturesResponse };
  // Version 0 has no such field, and would apply the update.
  if (validateOnly && connection.versionOf(exchange) === 0)
    check(ErrorCode.UNSUPPORTED_VERSION, 'Features', 'The broker does not support a dry run');
  const response = await connection.send(exchange, { timeoutMs, featureUpdates, validateOnly }, timeoutMs);
  for (const { errorCode, errorMessage } of [response, ...response.results])
    check(errorCode, 'Features', errorMessage);
}
