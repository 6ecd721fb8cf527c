/**
 * Checks that no cost grows with the age of a broker. Every API, periodic task and start runs on a simulated broker
 * with N and with 10 N segments, batches, epochs, aborted transactions, producers, transactional ids, groups, share
 * groups, schemas, obsolete commits and deleted topics. `--size` is N; `--only` takes the beginnings of rows.
 *
 * Work is counted, not timed: executed blocks of the broker's code, and bytes read and written outside the journal.
 * Loops inside built-in functions, such as the copy of an array, are not seen.
 *
 * Exits with 1 if an API has no row or, apart from exceptions.ts, if a row grows by more than half or one of its
 * functions grows in step with the state.
 */
import { apis } from '../../../protocol';
import { readOptions } from '../../support/options';
import { outcomeOf } from '../scaling/target';
import { exceptions } from './exceptions';
import { expectedErrors, rows } from './rows';
import { addHistory, addLiveState, cleanUp, createFixedState } from './state';
import { Subject } from './subject';
import { type Blocks, countBlocks } from './work';

const RATIO_MAX = 1.5;
const FACTOR = 10;
/** Less is one read of a replay, or a manifest that is too small to be split. */
const DISK_BYTES_MIN = 256 << 10;
/** The work of these depends on what other rows have changed since their last run. */
const REPEATED_ROWS = /timestamp|^(checkpoint|compaction|idle|search|share|transaction timeouts)/;

interface Work {
  readonly blocks: Blocks;
  readonly diskBytes: number;
  readonly outcome: string;
}

const takeBlocks = countBlocks();
let idCount = 0;
let eventCountAtTake = -1;

async function measure(subject: Subject, run: () => Promise<unknown>): Promise<Work> {
  const { diskBytes } = subject;
  // Taking the counts is slow, and most rows need no preparation.
  if (subject.world.scheduler.eventCount !== eventCountAtTake) takeBlocks();
  const outcome = outcomeOf(await run());
  await subject.settle();
  eventCountAtTake = subject.world.scheduler.eventCount;
  return { blocks: takeBlocks(), diskBytes: subject.diskBytes - diskBytes, outcome };
}

/** A first pass compiles the codecs and fills the caches. The second one counts. */
async function measureRows(target: Subject, names: readonly string[]): Promise<Work[]> {
  const prepare = (name: string) => rows[name]!({ target, id: `row-${1_000 + idCount++}`, path: '' });
  for (const name of names) await (await prepare(name))();
  const works: Work[] = [];
  for (const name of names) {
    if (REPEATED_ROWS.test(name)) await (await prepare(name))();
    const run = await prepare(name);
    if (target.world.scheduler.eventCount !== eventCountAtTake) await target.settle();
    works.push(await measure(target, run));
  }
  return works;
}

async function measureStart(subject: Subject): Promise<Work> {
  await cleanUp(subject);
  subject.machine.crash('process');
  return measure(subject, () => subject.start());
}

/**
 * Prints the row, and returns whether it passes.
 *
 * @param addedCount  A function that grows by this many blocks visits every item, even if the rest of the row hides that.
 */
function compare(name: string, young: Work, old: Work, addedCount = Number.POSITIVE_INFINITY): boolean {
  const allowed = exceptions.filter((exception) => exception.rows.test(name));
  const isChecked = (work: string): boolean => !allowed.some((exception) => exception.work.test(work));
  const sum = ({ blocks }: Work, counts = (_work: string) => true): number =>
    [...blocks].reduce((total, [work, count]) => total + (counts(work) ? count : 0), 0);
  const problems: string[] = [];
  if (sum(young) === 0) problems.push('no work was counted');
  if (
    sum(old, isChecked) > RATIO_MAX * sum(young, isChecked) ||
    sum(old) > (allowed[0]?.ratioMax ?? RATIO_MAX * FACTOR) * sum(young)
  ) {
    const growth = [...old.blocks].map(([work, count]) => ({
      work,
      added: count - (young.blocks.get(work) ?? 0),
    }));
    growth.sort(
      (one, other) => Number(isChecked(other.work)) - Number(isChecked(one.work)) || other.added - one.added,
    );
    for (const { added, work } of growth.slice(0, 5)) problems.push(`${added} more blocks in ${work}`);
  }
  if (
    old.diskBytes >
    RATIO_MAX * (isChecked('disk') ? 1 : FACTOR) * Math.max(young.diskBytes, DISK_BYTES_MIN)
  )
    problems.push('the disk traffic grows');
  for (const [work, count] of old.blocks) {
    const before = young.blocks.get(work) ?? 0;
    if (isChecked(work) && count - before >= addedCount && count > (FACTOR / 2) * before)
      problems.push(`${work} grows from ${before} to ${count} blocks`);
  }
  for (const outcome of new Set([young.outcome, old.outcome]))
    if (outcome !== (expectedErrors[name] ?? 'NONE')) problems.push(`the response is ${outcome}`);
  const figures = [sum(young), sum(old), young.diskBytes, old.diskBytes].map((count) =>
    String(count).padStart(10),
  );
  const reasons = allowed.map(({ reason }) => ` (${reason})`).join('');
  console.log(`${problems.length === 0 ? 'ok  ' : 'FAIL'}${figures.join('')}  ${name}${reasons}`);
  for (const problem of problems) console.log(`      ${problem}`);
  return problems.length === 0;
}

async function main(): Promise<boolean> {
  const values = readOptions({ only: 'text', size: 'number' });
  const size = values.size ?? 300;
  if (!(size >= 30 && size <= 10_000 && size % 10 === 0))
    throw new Error('--size must be a multiple of 10 between 30 and 10000');
  const missing = apis.filter(({ name }) => !(name in rows)).map(({ name }) => name);
  if (missing.length > 0) throw new Error(`rows.ts has no row for ${missing.join(', ')}`);
  const names = (values.only ?? '').split(',').flatMap((prefix) => {
    const found = Object.keys(rows).filter((name) => name.startsWith(prefix));
    if (found.length === 0) throw new Error(`--only: no row begins with ${prefix}`);
    return found;
  });

  const subject = new Subject();
  await subject.start();
  await createFixedState(subject);
  await addLiveState(subject, 0, size);
  await addHistory(subject, 0, size);
  await measureStart(subject);
  const young = await measureRows(subject, names);
  await subject.runTask('transaction timeouts');
  const youngStart = await measureStart(subject);
  await addHistory(subject, size, FACTOR * size);
  const historyStart = await measureStart(subject);
  await addLiveState(subject, size, FACTOR * size);
  const oldStart = await measureStart(subject);
  const old = await measureRows(subject, names);

  console.log(`    ${['blocks', 'aged', 'bytes', 'aged'].map((title) => title.padStart(10)).join('')}`);
  const results = [
    ...names.map((name, at) => compare(name, young[at]!, old[at]!, (FACTOR - 1) * size)),
    compare('start with history', youngStart, historyStart),
    compare('start with live state', historyStart, oldStart),
  ];
  const failureCount = results.filter((hasPassed) => !hasPassed).length;
  console.log(`\n${results.length} rows, ${failureCount} failures`);
  return failureCount === 0;
}

main().then(
  (hasPassed) => {
    process.exitCode = hasPassed ? 0 : 1;
  },
  (error: unknown) => {
    console.error(error);
    process.exitCode = 1;
  },
);
