/**
 * Builds the pipelines of docs/guides/cdc-databases.md and cdc-outbox.md with real databases and Debezium. Each goes
 * through a kill of the broker, a change of its table and a restore, and its consumer must end with the database's rows
 * and events. Needs `micromamba` to fetch MySQL and MongoDB from conda-forge.
 */
import { fetchJars } from '../jvm';
import type { Report } from '../report';
import { runSuites } from '../runner';
import type { Suite } from '../suite';
import { Copy } from './copy';
import { ENGINE } from './engine';
import { Site } from './site';
import { type Source, startMongoDb, startMySql, startPostgres } from './sources';
import {
  BEFORE_RESTORE,
  LARGE_ROW,
  REPAIRS,
  REPLAY,
  SHARED_SERVER_ID,
  SLOT_AHEAD,
  SLOT_AHEAD_WITH_TABLE,
  type Steps,
} from './steps';

const STEP_TIMEOUT_MS = 600_000;

/** @param database  Names Debezium's artifact for the worker; null without a worker. */
async function follow<S extends Source>(
  source: S,
  database: string | null,
  steps: Steps<S>,
  report: Report,
): Promise<void> {
  const [site, copy] = [await Site.create(source.environment), new Copy()];
  try {
    if (database !== null) await site.install(database);
    for (const [name, step] of Object.entries(steps))
      if (report.failed === 0)
        await report.case(name, async () => void (await step({ site, source, copy })), STEP_TIMEOUT_MS);
  } finally {
    await copy.stopConsumer();
    await site.dispose(report.failed > 0);
    await source.stop();
  }
}

const suiteOf = <S extends Source>(
  name: string,
  programs: readonly string[],
  start: () => Promise<S>,
  database: string | null,
  steps: Steps<S>,
): Suite => ({
  name,
  programs: ['bash', 'java', 'mvn', ...programs],
  timeoutMs: 1_500_000,
  broker: null,
  ignoresProblems: 'the steps cause faults, and check the pipeline with explain themselves',
  prepare: async () => {},
  run: async ({ report }) => follow(await start(), database, steps, report),
});

runSuites(
  [
    suiteOf('postgres-mixed', ['pg_virtualenv', 'psql'], () => startPostgres(true), 'postgres', {
      ...BEFORE_RESTORE,
      ...SLOT_AHEAD_WITH_TABLE,
      ...LARGE_ROW,
    }),
    suiteOf('mariadb', ['mariadb'], () => startMySql('mariadb'), 'mariadb', {
      ...BEFORE_RESTORE,
      ...REPLAY,
      ...SHARED_SERVER_ID,
    }),
    suiteOf('mysql', ['micromamba'], () => startMySql('mysql'), 'mysql', {
      ...BEFORE_RESTORE,
      ...REPLAY,
      ...REPAIRS,
    }),
    suiteOf('mongodb', ['micromamba'], () => fetchJars('connect-mongodb').then(startMongoDb), 'mongodb', {
      ...BEFORE_RESTORE,
      ...REPLAY,
    }),
    suiteOf('postgres-outbox', ['pg_virtualenv', 'psql'], () => startPostgres(false), 'postgres', {
      ...BEFORE_RESTORE,
      ...SLOT_AHEAD,
    }),
    suiteOf('engine', ['micromamba'], () => startMySql('mysql'), null, ENGINE),
  ],
  process.argv.slice(2),
);
