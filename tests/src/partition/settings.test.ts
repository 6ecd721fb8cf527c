import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { resolveTopicConfig } from '../../../src/config/topic-config';
import { logConfigOf, validationOf } from '../../../src/partition/settings';

function segmentAgeMsMax(
  configs: Readonly<Record<string, string>>,
  drawn: (bound: number) => number,
): number {
  const config = resolveTopicConfig(new Map(Object.entries(configs)), defaultBrokerConfig());
  return logConfigOf(config, true, { below: drawn }).segmentAgeMsMax;
}

test('segment.jitter.ms shortens the age limit of a segment, at most to 0', () => {
  const most = (bound: number): number => bound - 1;
  const never = (): number => {
    throw new Error('nothing is drawn without a jitter');
  };
  expect(segmentAgeMsMax({ 'segment.ms': '1000' }, never)).toBe(1000);
  expect(segmentAgeMsMax({ 'segment.ms': '1000', 'segment.jitter.ms': '100' }, () => 0)).toBe(1000);
  expect(segmentAgeMsMax({ 'segment.ms': '1000', 'segment.jitter.ms': '100' }, most)).toBe(901);
  expect(segmentAgeMsMax({ 'segment.ms': '1000', 'segment.jitter.ms': '5000' }, most)).toBe(1);
});

test('a batch may decompress to the size in the memory plan, unless a setting says otherwise', () => {
  const limit = (configs: Readonly<Record<string, string>>) =>
    validationOf('t', 0, resolveTopicConfig(new Map(), defaultBrokerConfig(configs)))
      .decompressedBatchSizeBytesMax;
  expect(limit({})).toBe(2 ** 27);
  expect(limit({ 'max.decompressed.batch.bytes': '1000' })).toBe(1000);
});
