/**
 * Transactions while brokers are killed: `npm run chaos -- transactions [--nodes 3] [--seconds
 * 180] [--every 20]`.
 *
 * The load generator (tests/bench/load, which needs Go) writes transactions, aborts a fifth of
 * them, and reads committed records meanwhile. With `--clients java` Kafka's own programs run instead, until
 * they are done: a transactional copier, the tools for transactions and Kafka Streams (the suite
 * `java-transactions` of compat-tests). Every 20 s the next broker is killed with `kill -9` and restarted.
 * Exit code: 0 committed records are there once and in order, aborted ones are not; 1 a check failed, or
 * there was no progress; 2 not run.
 */
import { runOk } from '../../compat-tests/process';
import { commandArgs, runProgram, UsageError } from '../bench/brokers';
import { buildGenerator, generate } from '../bench/generator';
import { whileKilling } from './killed-in-turn';

const PARTITIONS = 4;
const JAVA_MS_MAX = 1_800_000;
/** Limit for the last transactions, and for reading everything. */
const END_MS_MAX = 120_000;

interface Surroundings {
  readonly addresses: string;
  readonly replicas: string;
  readonly seconds: string;
}

/** Each resolves with a summary, and rejects when a check fails. */
const loads: Readonly<Record<string, (surroundings: Surroundings) => Promise<string>>> = {
  async generator({ addresses, replicas, seconds }) {
    const topic = ['--partitions', String(PARTITIONS), '--replication', replicas];
    const brokers = { addresses, pids: [] };
    const timeoutMs = Number(seconds) * 1000 + END_MS_MAX;
    const told = await generate(['txn', ...topic, '--duration', `${seconds}s`], brokers, timeoutMs);
    const ends = `${told.committed_txns} committed, ${told.aborted_txns} aborted, ${told.unknown_txns} with an open end`;
    return `${ends}, ${told.consumed} records read`;
  },
  java: ({ addresses }) =>
    runOk(process.execPath, ['tests/support/run.cjs', 'compat-tests/run.ts', 'java-transactions'], {
      env: { BOOTSTRAP_SERVERS: addresses },
      timeoutMs: JAVA_MS_MAX,
    }),
};

async function main(): Promise<number> {
  const { after } = commandArgs();
  const clients = after('--clients', 'generator');
  const run = loads[clients];
  if (run === undefined) throw new UsageError(`--clients takes one of: ${Object.keys(loads).join(', ')}`);
  if (clients === 'generator') await buildGenerator();
  const number = (flag: string, otherwise: number): number => Number(after(flag, String(otherwise)));
  const size = number('--nodes', 3);
  const replicas = String(Math.min(3, size));
  const overrides = { 'transaction.state.log.replication.factor': replicas };
  const everyMs = 1000 * number('--every', 20);
  return whileKilling({ size, everyMs, overrides }, (addresses) =>
    run({ addresses, replicas, seconds: after('--seconds', '180') }),
  );
}

runProgram(main);
