/**
 * Runs the commands of each tutorial in docs/start and each recipe in docs/recipes as they stand there, and compares
 * their output with the page (page.ts has the notation). A page begins in an empty folder that has the clone as `pyralog`,
 * with the `pyralog` command on the PATH. It uses the ports that it names, and does not start if one of them is taken.
 *
 * Without Docker, `compose`, `debezium-compose` and `redpanda` need `eval "$(compat-tests/containers/engine.sh --for-compose)"` first.
 * VERBOSE=1 prints the output of every command.
 */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { FAST_JVM, GROUP_FOLDER } from '../../src/testkits/java/build';
import { canConnect } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { condaProgram } from '../conda';
import { checkHealthUntil, engine } from '../containers/engine';
import { buildStandIns } from '../debezium-images/build';
import { type ExpectedProblems, includeLog, recordKitLogs } from '../problems';
import type { Report } from '../report';
import { runSuites } from '../runner';
import { cacheFolder, type Suite, sourceFolder } from '../suite';
import { gradleOptions, gradleProgram } from '../testkit-java/gradle';
import { isAsShown, type Step, stepsOf, textOf } from './page';
import { Shell } from './shell';

interface Tutorial {
  readonly name: string;
  readonly programs?: readonly string[];
  readonly ports?: readonly number[];
  /** Starts the reader's shell; by default `bash`. */
  readonly shell?: readonly string[];
  /** For brokers that do not log to a terminal: prints their logs, or runs the page's correct tests again with a log. */
  readonly logCommand?: string;
  readonly expectedProblems?: ExpectedProblems;
  /** Prepares for the page's commands, runs them, and cleans up. */
  around?(shell: Shell, runSteps: () => Promise<void>): Promise<void>;
}

const TUTORIALS: readonly Tutorial[] = [
  {
    name: 'first-steps',
    programs: ['script'],
    ports: [9092, 9644, 8081],
    expectedProblems: { 'invalid-record': 'the page writes an order without a schema' },
  },
  {
    name: 'node-tests',
    logCommand: `sed -i 's/Broker.start({/& log: "info",/' checkout.test.js && npm test`,
  },
  { name: 'python-tests', programs: ['python3'], logCommand: 'pytest -q' },
  {
    name: 'java-tests',
    programs: ['java', 'jar', 'mvn'],
    around: withNewKit,
    logCommand: 'cp src/test/java/shop/ShopTest.java{.bak,} && mvn test',
    expectedProblems: { 'empty-similar-topic': 'the page misspells a topic' },
  },
  { name: 'compose', programs: [engine()], ports: [29092], around: withContainers },
  {
    name: 'debezium',
    programs: ['java', 'mvn', 'nginx', 'pg_virtualenv', 'psql'],
    ports: [
      8081, 8083, 8091, 8092, 8093, 8181, 9092, 9093, 9094, 9192, 9644, 9645, 9646, 9744, 19092, 19093, 19094,
    ],
    shell: ['pg_virtualenv', '-t', '-o', 'wal_level=logical', 'bash'],
    logCommand: 'cat broker*.log fixture.log',
    expectedProblems: { 'schema-rejected': 'the page changes a table incompatibly' },
  },
  {
    name: 'secured-cluster',
    ports: [9091, 9092, 9093, 9191, 9192, 9193],
    logCommand: 'cat node-*.log',
    expectedProblems: { 'topic-authorization-failed': 'the page shows a denial' },
  },
  {
    name: 'gradle',
    programs: ['java', 'jar', 'mvn', 'micromamba'],
    around: withGradle,
    logCommand: 'gradle cleanTest test',
  },
  {
    name: 'debezium-compose',
    programs: [engine(), 'java', 'mvn'],
    ports: [9092, 8081, 8083],
    around: withStandIns,
  },
  {
    name: 'redpanda',
    programs: [engine(), 'curl'],
    ports: [19092, 18081, 18082, 8080],
    around: withContainers,
  },
  {
    name: 'parquet',
    programs: ['script', 'micromamba'],
    ports: [9092],
    around: withDuckDb,
  },
];

const TUTORIAL_TIMEOUT_MS = 1_800_000;
const OUTPUT_TIMEOUT_MS = 180_000;

/** Maven would prefer its copy of an earlier build with the same version. */
async function withNewKit(shell: Shell, runSteps: () => Promise<void>): Promise<void> {
  const repository = join(cacheFolder('testkit-java'), 'maven');
  rmSync(join(repository, GROUP_FOLDER), { recursive: true, force: true });
  await shell.run(`mvn() { command mvn -Dmaven.repo.local="${repository}" "$@"; }`);
  await runSteps();
}

async function withGradle(shell: Shell, runSteps: () => Promise<void>): Promise<void> {
  const words = [await gradleProgram(), ...gradleOptions()].map((word) => `"${word}"`);
  await shell.run(`gradle() { ${words.join(' ')} "$@"; }`);
  await runSteps();
}

async function withDuckDb(shell: Shell, runSteps: () => Promise<void>): Promise<void> {
  await shell.run(`duckdb() { "${await condaProgram('duckdb', ['duckdb-cli=1'])}" "$@"; }`);
  await runSteps();
}

async function withContainers(shell: Shell, runSteps: () => Promise<void>): Promise<void> {
  // engine.sh sets the variable if it has put podman in the place of Docker.
  if (process.env.DOCKER_HOST?.endsWith('podman.sock'))
    await shell.run(`PATH="${sourceFolder('tutorials')}:$PATH"`);
  const steps = runSteps();
  await Promise.all([steps, checkHealthUntil(steps)]);
  await shell.run('docker compose --file compose.yaml down --volumes');
}

/** The page's file keeps the names of the images. Compose merges the override file into it by itself. */
async function withStandIns(shell: Shell, runSteps: () => Promise<void>): Promise<void> {
  const services = await buildStandIns();
  await shell.run(
    `mkdir debezium && echo '${JSON.stringify({ services })}' > debezium/compose.override.yaml`,
  );
  await withContainers(shell, runSteps);
}

function environmentIn(folder: string): NodeJS.ProcessEnv {
  const bin = join(folder, '.bin');
  mkdirSync(bin);
  symlinkSync(resolve('dist/pyralog.js'), join(bin, 'pyralog'));
  // A reader has neither what `npm run` adds nor variables that lead the commands to another broker.
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^(?:PYRALOG_|npm_(?!config_)|npm_config_(?:loglevel|local_prefix)$|CI$)/.test(name),
  );
  const path = process.env.PATH!.split(delimiter).filter((each) => !each.includes('node_modules'));
  return {
    ...Object.fromEntries(inherited),
    PATH: [bin, ...path].join(delimiter),
    MAVEN_OPTS: [process.env.MAVEN_OPTS ?? '', ...FAST_JVM].join(' '),
  };
}

async function check(shell: Shell, step: Step): Promise<void> {
  const { command, modes } = step;
  const attempt = modes.includes('terminal') ? await shell.runInTerminal(command) : () => shell.run(command);
  let last = '';
  const matches = async (): Promise<boolean> => {
    const outcome = await attempt();
    last = `exit code ${outcome.code}\n${outcome.output}`;
    return isAsShown(step, outcome);
  };
  const options = { timeoutMs: OUTPUT_TIMEOUT_MS, intervalMs: 500 };
  const isRight = await (modes.includes('terminal') || modes.includes('repeat')
    ? waitUntil('the output', matches, options).catch(() => false)
    : matches());
  if (!isRight || process.env.VERBOSE === '1') console.log(last);
  if (!isRight) throw new Error(`The command printed the text above, but the page shows:\n${step.output}`);
}

async function printLogs(shell: Shell, folder: string, command: string, report: Report): Promise<void> {
  for (const [name, value] of Object.entries(recordKitLogs(folder)))
    await shell.run(`export ${name}="${value}"`);
  const { code, output } = await shell.run(command);
  if (code !== 0) report.fail(command, output);
  // The folder is removed before the recording ends.
  await shell.run('cat "$PYRALOG_EXECUTABLE.log"');
}

async function follow(tutorial: Tutorial, report: Report): Promise<void> {
  const steps = stepsOf(textOf(tutorial.name));
  if (steps.length === 0) throw new Error('The page has no commands');
  for (const port of tutorial.ports ?? [])
    if (await canConnect(port)) throw new Error(`The tutorial needs port ${port}, which is in use`);
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-tutorial-'));
  symlinkSync(process.cwd(), join(folder, 'pyralog'));
  const shell = new Shell(folder, tutorial.shell ?? ['bash'], environmentIn(folder));
  const runSteps = async (): Promise<void> => {
    for (const step of steps) {
      // The logs of containers are removed with them.
      if (step.command.startsWith('docker compose down')) await shell.run('docker compose logs');
      await report.case(step.command.split('\n')[0]!, () => check(shell, step), TUTORIAL_TIMEOUT_MS);
      // Each step builds on those before it.
      if (report.failed > 0) return;
    }
    if (tutorial.logCommand !== undefined) await printLogs(shell, folder, tutorial.logCommand, report);
  };
  await (tutorial.around?.(shell, runSteps) ?? runSteps());
  await shell.close();
  const output = shell.output();
  includeLog(() => output);
  if (report.failed > 0) console.log(`The tutorial's files and logs are in ${folder}`);
  else rmSync(folder, { recursive: true });
}

const suiteOf = (tutorial: Tutorial): Suite => ({
  name: tutorial.name,
  programs: ['bash', ...(tutorial.programs ?? [])],
  timeoutMs: TUTORIAL_TIMEOUT_MS,
  broker: null,
  expectedProblems: tutorial.expectedProblems ?? {},
  prepare: async () => {},
  run: ({ report }) => follow(tutorial, report),
});

runSuites(TUTORIALS.map(suiteOf), process.argv.slice(2));
