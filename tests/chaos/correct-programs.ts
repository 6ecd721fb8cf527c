/**
 * Correct programs that a workaround for another client could harm run on one broker, and on three that stop gracefully
 * in turn. They lose some responses, and must end in the same way on both: without an error, and with exactly their records.
 * Other programs write and read a healthy topic while another of their topics is sick.
 *
 *   npm run chaos -- correct-programs [--only REGEX] [--program PATH] [--kafka]
 *
 * `--only` selects the programs whose names match. `--program` tests another build's `pyralog.js`, and `--kafka` tests
 * Apache Kafka, to confirm the expectations.
 */
import assert from 'node:assert/strict';
import { pause } from '../../src/client/cluster';
import { runProgram } from '../bench/brokers';
import { readOptions } from '../support/options';
import { clusterAt, createTopic, persist } from './clients';
import { KAFKAJS_PROGRAMS } from './correct-programs/kafkajs-transactions';
import { OLD_LIBRARY_PROGRAMS } from './correct-programs/old-libraries';
import { CALM_CALLS, PARTITIONS, type Program, type Stage, type Written } from './correct-programs/program';
import { type Outcome, problemsOf } from './correct-programs/sick-topics/application';
import { type Case, selectCases, titleOf } from './correct-programs/sick-topics/cases';
import { Site } from './correct-programs/sick-topics/site';
import { until } from './exactly-once/pipeline';
import { restoreLeaders } from './kafkajs/events';
import { type Subject, startApacheKafka, startPyralog, withCleanup } from './kafkajs/subjects';
import { readCommitted, type TextRecord } from './rivals/committed-records';

const options = readOptions({ only: 'text', program: 'text', kafka: 'flag' });

const PAUSE_MS_MEAN = 150;

function checkRecords(written: readonly Written[], records: readonly TextRecord[]): void {
  for (const partition of PARTITIONS) {
    const stored = records.filter((record) => record.partition === partition).map(({ value }) => value);
    const own = written.filter((record) => record.partition === partition);
    for (const { copiesMax, copiesMin, value } of own) {
      const copies = stored.filter((other) => other === value).length;
      assert.ok(
        copies >= copiesMin && copies <= copiesMax,
        `${copies} copies of ${value} instead of ${copiesMin}`,
      );
    }
    const withoutRepeats = stored.filter((value, at) => value !== stored[at - 1]);
    assert.deepEqual(
      withoutRepeats,
      own.map(({ value }) => value),
    );
  }
}

/** Returns how many programs have failed. */
async function runAll(subject: Subject, programs: readonly Program[]): Promise<number> {
  const { addresses } = subject;
  const cluster = clusterAt(addresses.join());
  const topics = programs.map(({ name }) => name.toLowerCase().replace(/\W+/g, '-'));
  for (const topic of topics)
    await persist(() => createTopic(cluster, topic, PARTITIONS.length, addresses.length));
  for (const topic of topics) await persist(() => cluster.topic(topic));
  await restoreLeaders(cluster);
  const [starting, running] = [new Set(programs), new Set(programs)];
  let failedCount = 0;
  let areRestartsOver = false;
  const run = async (program: Program, topic: string): Promise<void> => {
    const repeat: Stage['repeat'] = async (work, durationMsMin = 0) => {
      const endMs = performance.now() + durationMsMin;
      for (let number = 0, after = 0; after < CALM_CALLS || performance.now() < endMs; number++) {
        if (number === CALM_CALLS) starting.delete(program);
        if (areRestartsOver) after++;
        await work(number);
        await pause(2 * PAUSE_MS_MEAN * Math.random());
      }
    };
    const title = `${program.name}, on ${addresses.length === 1 ? 'one broker' : 'three brokers'}`;
    try {
      const written = await program.run({ addresses, topic, repeat });
      checkRecords(written, await readCommitted(addresses.join(), topic));
      console.log(`  ok ${title}: ${written.length} records`);
    } catch (error) {
      console.log(`  not ok ${title}: ${(error as Error).message}`);
      failedCount++;
    }
    starting.delete(program);
    running.delete(program);
  };
  const waitFor = (description: string, left: ReadonlySet<Program>): Promise<unknown> =>
    until(description, () => left.size === 0, { state: () => [...left].map(({ name }) => name) });
  for (const [at, program] of programs.entries()) void run(program, topics[at]!);
  await waitFor('the first calls', starting);
  if (addresses.length > 1)
    for (let nodeId = 1; nodeId <= addresses.length; nodeId++) {
      await subject.end('SIGTERM', nodeId);
      await subject.start(nodeId);
      await restoreLeaders(cluster);
    }
  areRestartsOver = true;
  await waitFor('the programs to end', running);
  await cluster.close();
  if (failedCount > 0) console.log(subject.logs());
  return failedCount;
}

/** Returns how many cases have failed. A quota takes over a minute and little work, so all else runs meanwhile. */
async function runSickTopics(
  site: Site,
  cases: readonly Case[],
  meanwhile: () => Promise<void>,
): Promise<number> {
  let failedCount = 0;
  const report = (outcomes: readonly Outcome[]): void => {
    for (const outcome of outcomes) {
      const [title, problems] = [titleOf(outcome.case), problemsOf(outcome)];
      console.log(problems.length === 0 ? `  ok ${title}` : `  not ok ${title}: ${problems.join('; ')}`);
      if (problems.length > 0) failedCount++;
    }
  };
  const runOthers = async (): Promise<void> => {
    for (const phase of ['backlog', 'full disk', 'stopped broker'] as const)
      report(await site.run(phase, cases));
    await meanwhile();
  };
  await site.prepare();
  await Promise.all([(await site.begin('quota', cases))().then(report), runOthers()]);
  if (failedCount > 0) console.log(site.subject.logs());
  return failedCount;
}

runProgram(async () => {
  const { kafka, only = '', program } = options;
  const programs = [...OLD_LIBRARY_PROGRAMS, ...KAFKAJS_PROGRAMS].filter(({ name }) =>
    new RegExp(only).test(name),
  );
  const cases = selectCases(options);
  const count = 2 * programs.length + cases.length;
  assert.ok(count > 0, '--only: no program has such a name');
  assert.ok(!(kafka && program), '--kafka excludes --program');
  let failedCount = 0;
  const runPrograms = async (): Promise<void> => {
    for (const size of programs.length > 0 ? [1, 3] : []) {
      const subject = await (kafka ? startApacheKafka(size) : startPyralog(size, { program }));
      failedCount += await withCleanup(subject, () => runAll(subject, programs));
    }
  };
  if (cases.length === 0) await runPrograms();
  else {
    const site = await Site.start(options);
    const failedCaseCount = await withCleanup(site.subject, () => runSickTopics(site, cases, runPrograms));
    failedCount += failedCaseCount;
  }
  console.log(`correct-programs: ${count - failedCount} passed, ${failedCount} failed`);
  return failedCount === 0 ? 0 : 1;
});
