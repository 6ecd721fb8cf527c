/**
 * Runs random SQL against PostgreSQL and MariaDB, captures it with Debezium through several converters and transforms,
 * and compares `consume --table` and the console's rows with `SELECT *`.
 *
 *   --seed N        The seed of the SQL; 1 by default.
 *   --keep FOLDER   Keeps the broker's data there. If it is there already, only compares, without Java or a database.
 *   --only PATTERN  Compares only the topics that match this regular expression.
 *   --record        Renews the recording that `npm test` replays.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBrokerProcess } from '../../tests/support/broker-process';
import { readOptions } from '../../tests/support/options';
import { freePorts } from '../../tests/support/ports';
import { Report } from '../report';
import { capture } from './capture';
import { casesOf } from './cases';
import { compareAll, record } from './compare';

async function main(): Promise<number> {
  const options = readOptions({ seed: 'number', keep: 'text', only: 'text', record: 'flag' });
  const folder = options.keep ?? mkdtempSync(join(tmpdir(), 'compat-cdc-rows-'));
  const [data, selected] = [join(folder, 'data'), join(folder, 'selected.json')];
  assert.ok(existsSync(selected) || !existsSync(data), `${data} is left from an unfinished run; remove it`);
  const [adminPort, registryPort] = await freePorts(2);
  const ports = ['--port', '0', '--admin-port', `${adminPort}`, '--registry-port', `${registryPort}`];
  const broker = await startBrokerProcess({ args: ['--host', '127.0.0.1', ...ports, '--data-dir', data] });
  const registry = `http://127.0.0.1:${registryPort}`;
  const report = new Report('cdc-rows');
  try {
    if (!existsSync(selected))
      writeFileSync(
        selected,
        JSON.stringify(await capture(broker.address, registry, options.seed ?? 1, report)),
      );
    const cases = casesOf(JSON.parse(readFileSync(selected, 'utf8')));
    await compareAll(
      cases.filter(({ topic }) => topic.match(options.only ?? '')),
      adminPort!,
      report,
    );
    if (options.record) await record(cases, broker.address);
  } finally {
    await broker.stop();
    if (options.keep === undefined) rmSync(folder, { recursive: true });
  }
  console.log(`cdc-rows: ${report.passed} passed, ${report.failed} failed`);
  return report.failed === 0 && report.passed > 0 ? 0 : 1;
}

main().then(process.exit, (error: unknown) => {
  console.error(error);
  process.exit(1);
});
