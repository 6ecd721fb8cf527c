import { errorName } from '../../../../protocol';
import { updateFeatures } from '../../../../src/metadata/controller/features';
import type { FeatureUpdate } from '../../../../src/metadata/types';
import { applyRecords, metadataMachine } from '../support';

function update(updates: readonly FeatureUpdate[], present = 33, validateOnly = false) {
  const machine = metadataMachine({ brokers: [1] });
  applyRecords(machine, [{ kind: 'feature-level', name: 'metadata.version', level: present }]);
  const { records, response } = updateFeatures(machine, { updates, validateOnly });
  const levels = records.map((record) =>
    record.kind === 'feature-level' ? `${record.name}=${record.level}` : '?',
  );
  return [errorName(response.errorCode), ...levels];
}

const to = (
  level: number,
  upgradeType: FeatureUpdate['upgradeType'] = 'upgrade',
  name = 'metadata.version',
) => ({
  name,
  level,
  upgradeType,
});

test('the current level is no change, and a higher one is written', () => {
  expect(update([])).toEqual(['NONE']);
  expect(update([to(33)])).toEqual(['NONE']);
  expect(update([to(33, 'unsafe-downgrade')])).toEqual(['NONE']);
  expect(update([to(33)], 25)).toEqual(['NONE', 'metadata.version=33']);
  expect(update([to(33)], 25, true)).toEqual(['NONE']);
});

test('levels out of range, downgrades and features that are not served are refused', () => {
  for (const wrong of [
    to(34),
    to(6),
    to(0),
    to(-1),
    to(32),
    to(32, 'safe-downgrade'),
    to(32, 'unsafe-downgrade'),
    to(33, null),
    to(1, 'upgrade', 'kraft.version'),
  ]) {
    expect([wrong, ...update([wrong])]).toEqual([wrong, 'INVALID_UPDATE_VERSION']);
  }
  expect(update([to(28, 'safe-downgrade')], 25)).toEqual(['INVALID_UPDATE_VERSION']);
});

test('the update for a whole release may name the features of Kafka that need no level here', () => {
  const implied = [to(1, 'upgrade', 'kraft.version'), to(1, 'upgrade', 'eligible.leader.replicas.version')];
  expect(update([...implied, to(33)], 25)).toEqual(['NONE', 'metadata.version=33']);
  expect(update([to(2, 'upgrade', 'kraft.version'), to(33)], 25)).toEqual(['INVALID_UPDATE_VERSION']);
});

test('a feature of Kafka that is never finalized here can be disabled', () => {
  expect(update([to(0, 'safe-downgrade', 'eligible.leader.replicas.version')], 33)).toEqual(['NONE']);
  expect(update([to(0, 'safe-downgrade', 'nope')], 33)).toEqual(['INVALID_UPDATE_VERSION']);
});

test('one invalid update prevents all others', () => {
  expect(update([to(33), to(1, 'upgrade', 'nope')], 25)).toEqual(['INVALID_UPDATE_VERSION']);
});

test.each([
  [1, false, 'INVALID_UPDATE_VERSION'],
  [1, true, 'NONE'],
  [2, true, 'INVALID_UPDATE_VERSION'],
])('kraft.version=%d, as part of a release: %s, gives %s', (level, isRelease, expected) => {
  expect(update([to(level, 'upgrade', 'kraft.version'), ...(isRelease ? [to(33)] : [])])).toEqual([expected]);
});
