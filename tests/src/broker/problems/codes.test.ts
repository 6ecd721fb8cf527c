import { readFileSync } from 'node:fs';
import { ErrorCode } from '../../../../protocol';
import { knownCodes, OWN_CODES, unknownCodeWarnings } from '../../../../src/broker/problems/codes';
import { CLOSURES } from '../../../../src/broker/problems/connection-problems';
import { rowOf } from '../../../../src/broker/problems/error-table';
import { Broker } from '../../../../src/embedded';
import { NEW_GROUP_CAUTION, SEEK_CAUTION } from '../../../../src/text/cautions';
import { listFiles } from '../../../tidy/source';

const FOLDERS = [
  'src/broker/problems',
  'src/broker/deletions',
  'src/client/status',
  'src/client/checks',
  'src/services/in-broker',
  'src/workarounds',
];
const CODE = /\bcode: '([a-z-]+)'/g;

test('the table has exactly the codes that the source reports', () => {
  const reported = listFiles(FOLDERS, ['.ts']).flatMap((path) =>
    [...readFileSync(path, 'utf8').matchAll(CODE)].map(([, code]) => code!),
  );
  reported.push(...Object.keys(CLOSURES));
  const listed = Object.values(OWN_CODES).flatMap(Object.keys);
  expect(reported.filter((code) => !knownCodes().includes(code))).toEqual([]);
  expect(listed.filter((code) => !reported.includes(code))).toEqual([]);
});

test.each([
  ['pyralog group seek', SEEK_CAUTION],
  ['own group.id', NEW_GROUP_CAUTION],
  ['pyralog transaction', 'Flink'],
])('every remedy with "%s" says what is lost', (advice, caution) => {
  const remedies = Object.values(ErrorCode)
    .map((errorCode) => rowOf(errorCode)[1])
    .filter((remedy) => remedy.replace(NEW_GROUP_CAUTION, '').includes(advice));
  expect(remedies).not.toEqual([]);
  for (const remedy of remedies) expect(remedy).toContain(caution);
});

test('known codes get no warning', () => {
  expect(unknownCodeWarnings('')).toEqual([]);
  expect(unknownCodeWarnings('idle-members, message-too-large')).toEqual([]);
});

test('a broker warns once of an unknown silenced code', async () => {
  const lines: string[] = [];
  await using _broker = await Broker.start({
    config: { 'explain.silenced.codes': 'idle-member' },
    seed: [{ topic: 'orders', configs: { 'retention.ms': '-1' } }],
    log: (line) => lines.push(JSON.stringify(line)),
  });
  expect(lines.filter((line) => line.includes('silences nothing'))).toEqual([
    expect.stringContaining('Did you mean idle-members?'),
  ]);
});
