import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  ErrorCode,
  UpdateFeaturesRequest,
  UpdateFeaturesResponse,
} from '../../../protocol';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

let broker: SimulatedBroker;
beforeAll(async () => {
  broker = await startSimulatedBroker();
});

const update = (version: number, feature: string, maxVersionLevel: number, rest: object = {}) =>
  broker.request(UpdateFeaturesRequest, UpdateFeaturesResponse, version, {
    featureUpdates: [{ feature, maxVersionLevel, ...rest }],
  });

test('every version accepts the level that is finalized already', async () => {
  for (const version of servedVersions(57)) {
    const { errorCode, results } = await update(version, 'metadata.version', 33);
    expect([version, errorCode]).toEqual([version, 0]);
    expect(results).toEqual(
      version >= 2 ? [] : [{ feature: 'metadata.version', errorCode: 0, errorMessage: 'NONE' }],
    );
  }
});

test('a feature that is not fully supported cannot be finalized', async () => {
  for (const version of servedVersions(57)) {
    const { errorCode, errorMessage, results } = await update(version, 'kraft.version', 1);
    expect([version, errorCode, results]).toEqual([version, 95, []]);
    expect(errorMessage).toMatch(/level 1 of kraft\.version cannot be set/);
  }
});

test('refuses downgrades and unknown upgrade types', async () => {
  expect((await update(0, 'metadata.version', 32, { allowDowngrade: true })).errorCode).toBe(
    ErrorCode.INVALID_UPDATE_VERSION,
  );
  for (const upgradeType of [0, 1, 2, 3, 4]) {
    expect((await update(1, 'metadata.version', 32, { upgradeType })).errorCode).toBe(
      ErrorCode.INVALID_UPDATE_VERSION,
    );
  }
  expect((await update(1, 'metadata.version', 33, { upgradeType: 0 })).errorCode).toBe(
    ErrorCode.INVALID_UPDATE_VERSION,
  );
});

test('ApiVersions lists supported and finalized levels', async () => {
  for (const version of [3, 4]) {
    const response = await broker.request(ApiVersionsRequest, ApiVersionsResponse, version, {
      clientSoftwareName: 'test',
      clientSoftwareVersion: '1',
    });
    // Clients before version 4 cannot read a minimum level of 0.
    expect(response.supportedFeatures).toEqual([
      ...(version === 3 ? [] : [{ name: 'group.version', minVersion: 0, maxVersion: 1 }]),
      { name: 'metadata.version', minVersion: 7, maxVersion: 33 },
      ...(version === 3
        ? []
        : [
            { name: 'share.version', minVersion: 0, maxVersion: 2 },
            { name: 'streams.version', minVersion: 0, maxVersion: 1 },
            { name: 'transaction.version', minVersion: 0, maxVersion: 2 },
          ]),
    ]);
    expect(response.finalizedFeatures).toEqual([
      { name: 'group.version', maxVersionLevel: 1, minVersionLevel: 1 },
      { name: 'metadata.version', maxVersionLevel: 33, minVersionLevel: 33 },
      { name: 'share.version', maxVersionLevel: 2, minVersionLevel: 2 },
      { name: 'streams.version', maxVersionLevel: 1, minVersionLevel: 1 },
      { name: 'transaction.version', maxVersionLevel: 2, minVersionLevel: 2 },
    ]);
  }
});
