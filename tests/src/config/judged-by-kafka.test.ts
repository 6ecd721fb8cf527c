// A sample of what `npm run differential -- configs` compares, for machines without Java.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { differencesOf, parseAllowed, type Values } from '../../differential/configs/compare';
import { ourResult } from '../../differential/configs/ours';
import type { CheckedFile } from '../../differential/configs/sample';

const read = (path: string): string => readFileSync(join(__dirname, path), 'utf8');
const [first, ...rest] = read('testdata/judged-by-kafka.jsonl').trim().split('\n');
const defaults = JSON.parse(first!) as Values;
const allowed = parseAllowed(read('../../differential/configs/allowed.txt'));

test('properties files are taken or refused as by the classes of Kafka, with the same values', () => {
  const checked = rest.map((line) => JSON.parse(line) as CheckedFile);
  expect(checked.length).toBeGreaterThan(100);
  const unintended = checked.flatMap(({ file, verdict }) =>
    differencesOf(verdict, ourResult(Buffer.from(file, 'latin1')), defaults)
      .filter((difference) => !allowed.some(({ pattern }) => pattern.test(difference)))
      .map((difference) => `${difference}\n${file}`),
  );
  expect(unintended).toEqual([]);
});
