import { readFileSync } from 'node:fs';
import { withoutSampleRetention } from '../../../../src/config/environment/base-files';
import { readProperties } from '../../../../src/config/properties';

const SAMPLE = readFileSync('docker/config/server.properties', 'utf8');
const valuesOf = (text: string) => readProperties(Buffer.from(text)).values;

test.each([
  ['unedited', SAMPLE, undefined],
  ['edited by its value', SAMPLE.replace('log.retention.hours=168', 'log.retention.hours=-1'), '-1'],
  ['edited by its line', SAMPLE.replace(/^log\.retention\.hours=.*/m, 'log.retention.hours=24'), '24'],
])('the sample file, %s, states only a retention that its user chose', (_how, text, hours) => {
  const settings = withoutSampleRetention(valuesOf(text), valuesOf(SAMPLE));
  expect([settings.get('log.retention.hours'), settings.get('num.partitions')]).toEqual([hours, '1']);
});
