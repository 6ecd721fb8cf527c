/**
 * Measures real clients on modelled cloud volumes, a narrow link and fractions of a core, beside Apache Kafka, an earlier
 * build and the Node floor. docs/internals/benchmarks.md describes the rows. Each is printed as soon as it is known.
 *
 *   --only ROW,…         floor, rate, checkpoint, compaction, move, cold-reader, start, idle, link, quota, failover;
 *                        sizing runs only if it is named
 *   --volumes IOPS,…     3000, 500, 120. link, quota, failover and sizing use only the first
 *   --sides SIDE,…       floor, ours, earlier, synced (Kafka with fsync), kafka, or all. Default: what the targets need
 *   --against ee033a221  the earlier build: a commit, or the path of a built pyralog.js
 *   --seconds 10         of one phase; a row has two to five
 *   --megabytes 150      that a broker holds
 *   --partitions 3000    for quota and failover
 *   --cores 0.1,0.25,0.5 for quota
 *   --loads 3:2000:200,… brokers, records per second and partitions, for sizing
 *   --prepare            only builds and downloads what these options need
 *   --no-targets         a missed target does not change the exit code
 *
 * It needs Linux, root, /dev/fuse, gcc, iproute2 and Go; Kafka needs Java and Maven. The volumes are in memory, and take
 * up to 4 GB. Exits with 1 if a measurement fails or misses its target; the other rows still run.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { Network } from '../../chaos/lasting/network';
import { fetchKafka } from '../../differential/peer';
import { buildOf } from '../../support/earlier-build';
import { isInNamespaces, runInNamespaces } from '../../support/namespaces';
import { readOptions } from '../../support/options';
import { folder, PROGRAM, runProgram, UsageError } from '../brokers';
import { figure } from '../figure';
import { buildGenerator } from '../generator';
import { thisMachine } from '../results';
import { type CheckResult, renderResults } from '../verdicts';
import { bulkWorkRows } from './bulk-work';
import { cleanUp } from './cleanup';
import { failoverRow, linkRow, quotaRow } from './cluster-rows';
import { isKafka, SIDES, type Side } from './deployment';
import type { BySide, Row, Sizes, Trial } from './row';
import { buildVolumeModel, VOLUMES } from './volume';
import { floorRow, idleRow, rateRow, sizingRow, startRow } from './volume-rows';

const LOADS = ['1', '3'].flatMap((count) =>
  ['200:12', '2000:200', '10000:200'].map((load) => `${count}:${load}`),
);

const options = readOptions({
  only: 'text',
  volumes: 'text',
  sides: 'text',
  against: 'text',
  seconds: 'number',
  megabytes: 'number',
  partitions: 'number',
  cores: 'text',
  loads: 'text',
  prepare: 'flag',
  'no-targets': 'flag',
});

let isEnding = false;

function positive(flag: string, text: string | number | undefined): number {
  if (!(Number(text) > 0)) throw new UsageError(`--${flag} takes numbers above 0, not ${text ?? 'nothing'}`);
  return Number(text);
}

/** The items that a comma-separated option names, in its order. */
function chosen<Item>(
  flag: string,
  text: string,
  all: readonly Item[],
  nameOf: (item: Item) => string,
): Item[] {
  return text.split(',').flatMap((name) => {
    const items = all.filter((item) => nameOf(item) === name);
    if (items.length > 0) return items;
    throw new UsageError(`--${flag} takes ${[...new Set(all.map(nameOf))].join(', ')}, not ${name}`);
  });
}

function chosenRows(): readonly Row[] {
  const quotas = (options.cores ?? '0.1,0.25,0.5')
    .split(',')
    .map((text) => quotaRow(positive('cores', text)));
  const sizing = (options.loads?.split(',') ?? LOADS).map((load) => {
    const part = (at: number): number => positive('loads', load.split(':')[at]);
    return sizingRow(part(0), part(1), part(2));
  });
  const rows = [floorRow, rateRow, ...bulkWorkRows, startRow, idleRow, linkRow, ...quotas, failoverRow];
  return options.only === undefined
    ? rows
    : chosen('only', options.only, [...rows, ...sizing], ({ name }) => name);
}

function sidesOf({ optionalSides, sides }: Row): readonly Side[] {
  if (options.sides === undefined) return sides;
  const wanted = options.sides === 'all' ? SIDES : chosen('sides', options.sides, SIDES, String);
  return wanted.filter((side) => sides.includes(side) || optionalSides.includes(side));
}

/** The namespaces have no way out, so everything is downloaded first. */
async function prepareAndEnter(sides: readonly Side[]): Promise<number> {
  const { against = 'ee033a221', prepare } = options;
  if (sides.length === 0) throw new UsageError('None of these rows is measured on the sides of --sides');
  if (!prepare && process.getuid?.() !== 0) throw new UsageError('Modelled volumes and links need root');
  await Promise.all([buildGenerator(), buildVolumeModel()]);
  if (sides.some(isKafka)) await fetchKafka();
  const earlier = against.endsWith('.js') || !sides.includes('earlier') ? against : await buildOf(against);
  return prepare ? 0 : runInNamespaces(['--against', earlier], 'SIGTERM');
}

/** Only ends a measurement that hangs. */
async function timeLimit({ seconds }: Sizes, signal: AbortSignal): Promise<never> {
  const limitS = 240 + 10 * seconds;
  await pause(1_000 * limitS, null, { signal });
  throw new Error(`The measurement has not ended within ${limitS} s.`);
}

async function measure(row: Row, setting: Omit<Trial, 'program' | 'side'>) {
  const title = [row.name, row.variant ?? [], `${figure(setting.limits.iops)} IOPS`].flat().join(', ');
  const found: BySide = {};
  const failures: CheckResult[] = [];
  console.log(title);
  for (const side of sidesOf(row)) {
    if (isEnding) throw new UsageError('Interrupted');
    const [startMs, ended] = [performance.now(), new AbortController()];
    const trial = { ...setting, side, program: side === 'earlier' ? options.against! : PROGRAM };
    let text: string;
    try {
      const figures = await Promise.race([row.measure(trial), timeLimit(trial, ended.signal)]);
      found[side] = figures;
      text = Object.entries(figures)
        .map(([name, value]) => `${name}=${figure(value)}`)
        .join(' ');
    } catch (error) {
      failures.push({ what: side, value: 'failed', bound: '', isMet: false });
      text = `FAILED: ${(error as Error).message}`;
    }
    ended.abort();
    await cleanUp();
    console.log(`  ${side}: ${text} (${Math.round((performance.now() - startMs) / 1_000)} s)`);
  }
  const results = [...row.judge(found), ...failures].map((one) => ({
    ...one,
    what: `${title}: ${one.what}`,
  }));
  console.log(renderResults(results).text.split('\n').slice(2).join('\n'));
  return { results, hasFailed: failures.length > 0 };
}

async function main(): Promise<number> {
  const rows = chosenRows().filter((row) => sidesOf(row).length > 0);
  const volumes = options.volumes
    ? chosen('volumes', options.volumes, VOLUMES, ({ iops }) => String(iops))
    : VOLUMES;
  const sizes: Sizes = {
    seconds: positive('seconds', options.seconds ?? 10),
    megabytes: positive('megabytes', options.megabytes ?? 150),
    partitions: positive('partitions', options.partitions ?? 3_000),
  };
  if (!isInNamespaces) return prepareAndEnter(rows.flatMap(sidesOf));
  const network = new Network();
  await network.create([1, 2, 3], folder);
  const outcomes = [];
  for (const row of rows)
    for (const limits of row.hasOneVolume ? volumes.slice(0, 1) : volumes)
      outcomes.push(await measure(row, { ...sizes, limits, network }));
  const { isMet, text } = renderResults(outcomes.flatMap(({ results }) => results));
  const flags = Object.entries(sizes).map(([name, value]) => `--${name} ${value}`);
  console.log(
    `\n${text}\n\nModelled volumes and links on ${thisMachine(process.version)}, with ${flags.join(' ')}.`,
  );
  return (options['no-targets'] ? outcomes.some(({ hasFailed }) => hasFailed) : !isMet) ? 1 : 0;
}

runProgram(main, () => {
  isEnding = true;
  return cleanUp();
});
