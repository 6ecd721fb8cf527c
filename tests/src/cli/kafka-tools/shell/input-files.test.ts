import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readTargets } from '../../../../../src/cli/kafka-tools/admin/reassignment-files';
import { traceText } from '../../../../../src/cli/kafka-tools/java/errors';

const folder = mkdtempSync(join(tmpdir(), 'pyralog-json-'));
const file = join(folder, 'plan.json');
afterAll(() => rmSync(folder, { recursive: true }));

function read(content: string | Buffer) {
  writeFileSync(file, content);
  return readTargets(file);
}

const plan =
  '{\r\n  "partitions": [{"topic": "t", "partition": 0, "replicas": [1], "log_dirs": ["/dätä"]}]\r\n}\r\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

test.each([
  ['UTF-8', plan],
  ['UTF-8 with a BOM', `\ufeff${plan}`],
  ['UTF-16LE with a BOM', utf16(`\ufeff${plan}`)],
  ['UTF-16BE with a BOM', utf16(`\ufeff${plan}`).swap16()],
  ['UTF-8 with comments', `# A plan\r\n\r\n${plan} // The end`],
])('a JSON file with CRLF is read in %s', async (_, content) => {
  expect(await read(content)).toEqual([{ topic: 't', partition: 0, replicas: [1], logDirs: ['/dätä'] }]);
});

test.each([
  ['the file is empty', ''],
  ['line 2: invalid JSON: expected , or }', '{\n"version": 1\n"partitions": []}'],
  ['neither UTF-8 nor UTF-16', Buffer.from(plan, 'latin1')],
  ['the content must be an object', '[]'],
  ['Not supported version field value 2', '{"version": 2}'],
  ['partitions must be an array, but it is missing', '{"Partitions": []}'],
  ['partitions[0].replicas[0] must be a 32-bit integer, but it is "1"', plan.replace('[1]', '["1"]')],
  ['partitions[0].partition must be a 32-bit integer', plan.replace(': 0', ': 4294967296')],
])('an error names the file and the cause: %s', async (cause, content) => {
  const text = await read(content).then(String, traceText);
  expect(text).toContain(cause);
  expect(text).toContain(file);
});
