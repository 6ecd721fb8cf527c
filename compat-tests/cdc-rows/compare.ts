/** Compares the rows of the console, and those of the command that it offers to copy, with the tables. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { columnsOfRow } from '../../src/client/cdc/change-event';
import { shortJson } from '../../src/services/console/server/changes';
import { printableJson } from '../../src/text/printable';
import { ConsoleClient } from '../../tests/support/console-client';
import { checkTable, RECORDING, type TableCase } from '../../tests/support/table-values';
import { run, runOk } from '../process';
import type { Report } from '../report';

/** These need no registry. */
const RECORDED =
  /^postgres_json_(?:events\.public\.(?:types|large_arrays|defaults)|flattened\.public\.(?:shard|large_rekeyed|altered))|^postgres_schemaless_(?:events\.public\.(?:large_rekeyed|truncated|shard)|rewritten\.public\.shard)|(?:hex|cloudevents).*reloaded|^mariadb_schemaless.*(?:truncated|keyless)/;

const linesOf = (text: string): string[] => text.split('\n').filter(Boolean);

async function compare(expected: TableCase, api: ConsoleClient): Promise<string> {
  const page = (await api.stream('rows', { topic: expected.topic })).at(-1)!.page!;
  const { code, stderr, stdout } = await run('sh', [
    '-c',
    page.command.replace(/^pyralog/, 'node dist/pyralog.js'),
  ]);
  assert.equal(code, 0, stderr);
  const [rows, warnings] = [linesOf(stdout), stderr.match(/(?<=^Warning: ).*/gm) ?? []];
  assert.equal(/^Note: .*flattened/m.test(stderr), /_(?:flattened|rewritten)\./.test(expected.topic));
  assert.equal(page.note, /^Note: (.*)/m.exec(stderr)?.[1]);
  assert.equal(/CASCADE/.test(stderr), !expected.topic.startsWith('postgres'));
  const isEqual = checkTable(expected, rows, warnings);
  assert.deepEqual(page.warnings.toSorted(), warnings.toSorted());
  assert.deepEqual(
    page.rows.map(({ values }) => values.map((json) => json && printableJson(json))),
    rows
      .map(columnsOfRow)
      .map((row) => page.columns.map((name) => (row.has(name) ? shortJson(row.get(name)!) : null))),
  );
  if (isEqual) return warnings.length === 0 ? 'equal' : 'equal, with a warning';
  if (warnings.length > 0) return 'different, with a warning';
  assert.match(stderr, /^Note: .*TRUNCATE/m);
  return 'different, with the note that Debezium drops TRUNCATE';
}

export async function compareAll(
  cases: readonly TableCase[],
  adminPort: number,
  report: Report,
): Promise<void> {
  const [api, counts] = [new ConsoleClient(adminPort), new Map<string, number>()];
  for (const expected of cases)
    await report.case(expected.topic, async () => {
      const outcome = await compare(expected, api);
      counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
    });
  for (const [outcome, count] of counts) console.log(`${count} of ${cases.length} topics: ${outcome}`);
}

export async function record(cases: readonly TableCase[], bootstrap: string): Promise<void> {
  const recorded = [];
  for (const expected of cases.filter(({ topic }) => RECORDED.test(topic))) {
    const lines = await runOk('node', [
      'dist/pyralog.js',
      'consume',
      expected.topic,
      '-e',
      '--json',
      '-b',
      bootstrap,
    ]);
    recorded.push({ ...expected, records: linesOf(lines).map((line) => JSON.parse(line)) });
  }
  writeFileSync(RECORDING, gzipSync(JSON.stringify(recorded), { level: 9 }));
}
