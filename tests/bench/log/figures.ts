/**
 * Measures the storage engine within a broker: `npm run bench -- log [--only batch] [--seconds N | --minutes N]
 * [--gigabytes N] [--alone]`.
 *
 * Each part is a table with bounds; exits with 1 when one is broken. `--alone` measures compaction without
 * Apache Kafka.
 */
import { runOk } from '../../../compat-tests/process';
import { fetchKafka } from '../../differential/peer';
import { logTail } from '../../soak/broker';
import { commandArgs, restDisk, runProgram } from '../brokers';
import { renderResults } from '../verdicts';
import { largeBatches } from './batch';
import { compaction } from './compaction';
import type { Part } from './load';
import { manyPartitions } from './partitions';
import { restarts } from './restart';
import { writes } from './writes';

const parts: Readonly<Record<string, Part>> = {
  partitions: manyPartitions,
  restart: restarts,
  compaction,
  batch: largeBatches,
  writes,
};

async function main(): Promise<number> {
  const { after, has } = commandArgs();
  const only = after('--only', Object.keys(parts).join()).split(',');
  const unknown = only.find((name) => parts[name] === undefined);
  if (unknown !== undefined)
    throw new Error(`no part is called ${unknown}, only ${Object.keys(parts).join(', ')}`);
  const options = {
    seconds: Number(after('--seconds', String(60 * Number(after('--minutes', '1'))))),
    gigabytes: Number(after('--gigabytes', '2')),
    withKafka: only.includes('compaction') && !has('--alone'),
  };
  if (options.withKafka) await fetchKafka();
  await runOk('npm', ['run', '--silent', 'build:code'], { timeoutMs: 300_000 });
  let isAllMet = true;
  for (const name of only) {
    await restDisk();
    const rows = await parts[name]!(options).catch((error: unknown) => {
      console.error(logTail(`log-${name}`));
      throw error;
    });
    const { text, isMet } = renderResults(rows);
    console.log(`${name}\n${text}\n`);
    isAllMet &&= isMet;
  }
  return isAllMet ? 0 : 1;
}

runProgram(main);
