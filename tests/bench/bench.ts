/**
 * Compares the performance of this broker with another one's, in turns: `npm run bench`.
 *
 *   --against kafka      Apache Kafka, started for it; or host:port[,host:port] of running brokers
 *   --against COMMIT     another commit of this repository, built and started like the present source; or the
 *                        path of a built pyralog.js
 *   --also COMMIT        such a commit or path as a further side beside Kafka, with a table of its own
 *   --against processes  the present source with `--processes 2`, in scenarios of one broker
 *   --caching            a third side: this broker with write.caching
 *   --floor              another side for Produce on one broker: the minimal durable broker of floor/server.ts
 *   --like               with Kafka: both with fsync, both without, both with their defaults, and the floor; warm and in
 *                        the first ten seconds. --only then takes the parts of LIKE_PARTS in scenarios.ts
 *   --headline           the rows of the manual, both brokers with and without fsync, and the floor. The brokers stay
 *                        up from one scenario to the next
 *   --replicated         like --headline, but only the rows of three brokers; they share one warm-up of Kafka
 *   --resume             keeps the results of the last run, and measures only the scenarios that it lacks
 *   --node 24            runs this broker, other commits and the floor on that version of Node, installed with npm
 *   --only WORD[,WORD]   scenarios whose name contains one of them; --list names all
 *   --rounds 3           measured turns of each side, after an unmeasured one
 *   --copies 1           brokers of each side of ours, which share its rounds: two of one build differ by a tenth
 *   --seconds 2          of load in a turn; 1 with --like
 *   --warm-up 30         seconds of load for a new Kafka broker; the other unmeasured turns change in proportion
 *   --built              does not build the broker first
 *   --write              after --headline or --replicated, updates docs/reference/performance.json, and from it the table
 *                        and the chart of docs/reference/performance.md and the figures of README.md. A run of only some
 *                        scenarios replaces only those
 *   --render             measures nothing and only updates tables and chart
 *
 * The results also go to node_modules/.cache/pyralog/bench.json. The load generator needs Go;
 * Kafka needs Java and Maven.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { runOk } from '../../compat-tests/process';
import { deleteTopics } from '../../src/client/admin/topics';
import { buildOf } from '../support/earlier-build';
import {
  type Brokers,
  cache,
  commandArgs,
  folder,
  restDisk,
  runProgram,
  selectBrokerNode,
  startFloor,
  startOurs,
  startProcesses,
  UsageError,
  warmPageCache,
  writeBetween,
} from './brokers';
import { renderChart } from './chart';
import { startDelayableKafka, startOursDelayed, withDelayedKafka } from './delayed-links';
import { loopDisk } from './disk-loop';
import { paceDisk } from './disk-pace';
import { buildGenerator, generate, turn } from './generator';
import { clusterAt } from './group-load';
import { nameOfKafka, startKafka } from './kafka';
import { ofBuild, ofKafka, ofOurs } from './lifecycle';
import { measurePart, withFsync } from './like-for-like';
import { untilQuiet, withMachineTime } from './machine-time';
import {
  CACHING,
  checkedOut,
  DISK,
  FLOOR,
  keptFigures,
  type Measured,
  OURS,
  type Results,
  renderAgainst,
  renderFootprint,
  renderHeadlines,
  renderMeasured,
  renderNotes,
  renderPublished,
  renderTables,
  SYNCED,
  thisMachine,
  withLaterRun,
} from './results';
import {
  CACHING_SETTINGS,
  dependsOnFsync,
  HEADLINE_SCENARIOS,
  KAFKA_SETTINGS,
  LIKE_PARTS,
  type Lifecycle,
  REPLICATED_SCENARIOS,
  type Scenario,
  type Setup,
  SHARED_SETTINGS,
  scenarios,
  suitsFloor,
} from './scenarios';
import { startFloorForTraffic, startKafkaForTraffic, startOursForTraffic } from './traffic-brokers';
import { type Figures, inRotation, inTurns, type Side } from './turns';

const PUBLISHED = 'docs/reference/performance.json';
const LAST_RUN = join(cache, 'bench.json');
/** A JVM needs half a minute of load to reach its full speed. So does V8 on the many code paths of the setup `traffic`. */
const WARM_UP_S = 30;
/** Three brokers share the cores with their compilers. After 45 s, Kafka's had only 0.6 of their final rate. */
const CLUSTER_WARM_UP_S = { kafka: 180, ours: 40, delayed: 15 };
/** Each turn deletes its topic, which must fit on the disk. */
const WARM_UP_TURN_S_MAX = 20;
/** Of a scenario with its own `trial`. V8 has compiled the code of a light load after 8 s at ten times its rate. */
const OWN_TRIAL_S = 10;
/** Length of the unmeasured turn, in which both engines compile their code. A new broker of ours needs that long. */
const TRIAL_S = 10;
/** A rival that runs through all scenarios has compiled most of its code before. */
const BASELINE_TRIAL_S = 5;
/** The same for a broker of ours, for every cluster, and for the floor, which has little code. */
const SHORT_TRIAL_S = 3;
const COORDINATOR_MS = 3_000;

const VALUE_FLAGS = [
  '--against',
  '--also',
  '--warm-up',
  '--node',
  '--only',
  '--rounds',
  '--copies',
  '--seconds',
];
const SWITCHES = [
  '--caching',
  '--floor',
  '--headline',
  '--like',
  '--replicated',
  '--resume',
  '--built',
  '--write',
  '--render',
  '--list',
];

/** A mistyped flag would otherwise start an hour of benchmarks. */
function checkFlags(args: readonly string[]): void {
  for (let at = 0; at < args.length; at++) {
    const flag = args[at]!;
    if (SWITCHES.includes(flag)) continue;
    if (!VALUE_FLAGS.includes(flag)) throw new UsageError(`Unknown option ${flag}; see --help`);
    if (args[++at]?.startsWith('--') ?? true) throw new UsageError(`${flag} needs a value`);
  }
}

const setups: readonly Setup[] = ['traffic', 'own', 'one', 'three'];

interface Options {
  /** 'kafka', 'processes', addresses, a commit, or null: no comparison. */
  readonly against: string | null;
  /** Another build of this broker, as the baseline or beside it. */
  readonly otherBuild: { readonly name: string; readonly program: string } | null;
  /** What the tables call the side of `against`. */
  readonly baseline: string | null;
  readonly hasCaching: boolean;
  readonly hasFloor: boolean;
  /** Kafka also takes turns in which it fsyncs every record. */
  readonly hasSynced: boolean;
  readonly rounds: number;
  readonly copies: number;
  readonly seconds: number;
  /** Multiplies the length of all unmeasured turns. */
  readonly warmUpFactor: number;
  /** Our brokers serve all scenarios of a setup, as the baseline does. That saves most of their warm-up. */
  readonly keepsBrokers: boolean;
}

const brokersOf = (setup: Setup): number => (setup === 'three' ? 3 : 1);

/** Coordinators are created on demand, and not every client waits for them. */
function patientTurn(scenario: Scenario, brokers: Brokers, seconds: number): Promise<Figures> {
  const attempt = () => turn(scenario, brokers, seconds);
  return attempt().catch(() => pause(COORDINATOR_MS).then(attempt));
}

/** Gives a new cluster the loads that it will be measured with, in equal parts. */
async function warmCluster(brokers: Brokers, loads: readonly Scenario[], seconds: number): Promise<void> {
  const turnCount = Math.ceil(seconds / loads.length / WARM_UP_TURN_S_MAX);
  for (let left = turnCount; left > 0; left--) {
    for (const scenario of loads) {
      // One load that fails must not cost the other scenarios their warm cluster.
      await patientTurn(scenario, brokers, seconds / loads.length / turnCount).catch(console.error);
      await removeTopics(scenario, brokers).catch(console.error);
    }
  }
}

/** A cluster keeps the cores busy for a while after its turn, which would count against the other side. */
async function restMachine(): Promise<void> {
  await restDisk();
  if (!(await untilQuiet())) console.log('The machine has not fallen quiet before this turn.');
}

async function startBaseline(
  setup: Setup,
  { against, otherBuild, warmUpFactor }: Options,
): Promise<Brokers | null> {
  if (against === null || otherBuild?.name === against || setup === 'own') return null;
  if (against === 'processes') return null;
  if (against !== 'kafka') {
    const fits = against.split(',').length >= brokersOf(setup);
    const leave = async (): Promise<void> => {};
    return fits ? { addresses: against, pids: [], stop: leave, kill: leave } : null;
  }
  const conf = [...SHARED_SETTINGS, ...KAFKA_SETTINGS];
  const warmUpS = WARM_UP_S * warmUpFactor;
  if (setup === 'traffic') {
    const kafka = await startKafkaForTraffic(conf);
    const loads = scenarios.filter(
      ({ load, offeredMbS }) => typeof load === 'object' && load[0] === 'traffic' && offeredMbS === undefined,
    );
    for (const scenario of loads) await turn(scenario, kafka, warmUpS / loads.length);
    return kafka;
  }
  if (setup === 'three') return startDelayableKafka('kafka-three', conf);
  const kafka = await startKafka(`kafka-${setup}`, 1, conf);
  const load = ['raw-produce', '--partitions', '6', '--conns', '3', '--duration', `${warmUpS}s`];
  await generate(load, kafka);
  return kafka;
}

function lifecycleSides(
  load: Lifecycle,
  { against, otherBuild, baseline, seconds }: Options,
): readonly Side[] {
  const side = (name: string, measure: (seconds: number) => Promise<Figures>): Side => ({
    name,
    // Each start has its own process, so a trial would not warm up the next one.
    measure: async (isTrial) => (isTrial ? {} : measure(seconds)),
  });
  const measures: (readonly [string, typeof ofKafka])[] = [[OURS, ofOurs]];
  if (otherBuild !== null) measures.push([otherBuild.name, ofBuild(otherBuild.program)]);
  if (against === 'kafka') measures.push([baseline!, ofKafka]);
  return measures.flatMap(([name, { [load]: measure }]) =>
    measure === undefined ? [] : side(name, measure),
  );
}

async function measureDisk(load: NonNullable<Scenario['disk']>, seconds: number): Promise<Figures> {
  return typeof load === 'number'
    ? paceDisk(join(folder, 'pace'), load, seconds)
    : loopDisk(folder, load, seconds);
}

/**
 * Unless `keepsBrokers`, starts new brokers of ours, so that their memory belongs to this scenario alone.
 *
 * @param ofSetup  All scenarios of the run that have this setup.
 * @param kept  The brokers of ours that are still running, by the name of their data.
 */
async function measure(
  scenario: Scenario,
  ofSetup: readonly Scenario[],
  baseline: Brokers | null,
  kept: Map<string, Brokers>,
  options: Options,
): Promise<Measured> {
  const { setup, load, disk, isOfClient, isOnce, linkDelayMs } = scenario;
  // The headline run compares write caching only on the loads that do nothing but produce.
  const hasCaching = options.hasCaching && (!options.hasSynced || scenario.section === 'Produce');
  const seconds = scenario.seconds ?? options.seconds;
  const rounds = isOnce ? 1 : options.rounds * (isOfClient ? 2 : 1);
  const started: Brokers[] = [];
  const sides: Side[] = [];
  const warm = new Set(kept.values());
  /** Their topics must be removed. */
  const lasting = baseline === null ? [] : [baseline];
  const trialSecondsOf = (name: string, brokers: Brokers): number => {
    if (scenario.trial !== undefined) return OWN_TRIAL_S;
    if (brokers === baseline && setup !== 'three') return BASELINE_TRIAL_S;
    if (warm.has(brokers) || name === FLOOR || setup === 'three') return SHORT_TRIAL_S;
    return setup === 'traffic' ? WARM_UP_S : TRIAL_S;
  };
  const sideOf = (name: string, brokers: Brokers): Side => {
    const tried = { ...scenario, load: scenario.trial ?? load };
    const trial = () => patientTurn(tried, brokers, trialSecondsOf(name, brokers) * options.warmUpFactor);
    const measured = () => withMachineTime(() => turn(scenario, brokers, seconds));
    return { name, measure: (isTrial) => (isTrial ? trial() : measured()) };
  };
  try {
    if (typeof load === 'string') sides.push(...lifecycleSides(load as Lifecycle, options));
    else {
      const ours = async (name: string, overrides: readonly string[], program?: string): Promise<void> => {
        const copies: Side[] = [];
        do {
          const data = `${name.replace(/\W/g, '-')}-${copies.length}`;
          const settings = [...SHARED_SETTINGS, ...overrides];
          if (linkDelayMs !== undefined) {
            const delayed = await startOursDelayed(`${data}-delayed`, linkDelayMs, settings, program);
            started.push(delayed);
            await warmCluster(delayed, [scenario], CLUSTER_WARM_UP_S.delayed * options.warmUpFactor);
            copies.push(sideOf(name, delayed));
            continue;
          }
          const brokers =
            kept.get(data) ??
            (await (setup === 'traffic'
              ? startOursForTraffic(data, settings, program)
              : startOurs(data, brokersOf(setup), settings, program)));
          if (options.keepsBrokers) kept.set(data, brokers);
          (options.keepsBrokers ? lasting : started).push(brokers);
          const warmUpS = CLUSTER_WARM_UP_S.ours * options.warmUpFactor;
          if (setup === 'three' && !warm.has(brokers))
            await warmCluster(brokers, options.keepsBrokers ? ofSetup : [scenario], warmUpS);
          copies.push(sideOf(name, brokers));
        } while (copies.length < options.copies);
        sides.push(inRotation(copies));
      };
      await ours(OURS, []);
      if (hasCaching) await ours(CACHING, CACHING_SETTINGS);
      if (options.otherBuild !== null) await ours(options.otherBuild.name, [], options.otherBuild.program);
      if (options.against === 'processes' && setup === 'one') {
        started.push(await startProcesses('processes', 2, SHARED_SETTINGS));
        sides.push(sideOf(options.baseline!, started.at(-1)!));
      }
      if (options.hasFloor && suitsFloor(scenario)) {
        started.push(await (setup === 'traffic' ? startFloorForTraffic() : startFloor()));
        sides.push(sideOf(FLOOR, started.at(-1)!));
      }
      const suitsBaseline = linkDelayMs === undefined || options.against === 'kafka';
      if (baseline !== null && suitsBaseline && (!scenario.hasTls || baseline.tlsAddress !== undefined))
        sides.push(sideOf(options.baseline!, baseline));
      if (baseline !== null && options.hasSynced && dependsOnFsync(scenario)) {
        const { measure: unsynced } = sideOf(SYNCED, baseline);
        const synced = () => withFsync(baseline, () => unsynced(false));
        sides.push({ name: SYNCED, measure: async (isTrial) => (isTrial ? {} : synced()) });
      }
      if (disk !== undefined) sides.push({ name: DISK, measure: () => measureDisk(disk, seconds) });
    }
    const rest = setup === 'three' ? restMachine : restDisk;
    const run = () => inTurns(rounds, sides, rest);
    const delaysKafka = linkDelayMs !== undefined && options.against === 'kafka';
    const figures = await (delaysKafka ? withDelayedKafka(baseline!, linkDelayMs, run) : run());
    return recordOf(scenario, figures, rounds, seconds);
  } finally {
    await Promise.all(started.map((brokers) => brokers.stop()));
    for (const brokers of lasting) await removeTopics(scenario, brokers).catch(console.error);
  }
}

function recordOf(scenario: Scenario, sides: Measured['sides'], rounds: number, seconds: number): Measured {
  const kept = Object.entries(sides).map(([name, figures]) => [
    name,
    figures.map((one) => keptFigures(scenario, one)),
  ]);
  return { rounds, seconds, sides: Object.fromEntries(kept) };
}

/** Topics with a fixed name are kept between turns and removed here. */
async function removeTopics({ load, topics = [] }: Scenario, { addresses }: Brokers): Promise<void> {
  const named = typeof load === 'object' ? load.filter((_, at) => load[at - 1] === '--topic') : topics;
  if (named.length === 0) return;
  const cluster = clusterAt(addresses);
  await deleteTopics(cluster, named).finally(() => cluster.close());
}

/** Stores each row when it is measured, so that an interrupted run keeps its results. */
class Book {
  results: Results;

  constructor(machine: string, baseline: string | null) {
    this.results = {
      date: new Date().toISOString().slice(0, 10),
      ...checkedOut(),
      machine,
      baseline,
      measured: {},
    };
  }

  add({ name }: Scenario, measured: Measured): void {
    this.results = { ...this.results, measured: { ...this.results.measured, [name]: measured } };
    writeResults(LAST_RUN, this.results);
  }

  resume(): void {
    if (!existsSync(LAST_RUN)) throw new UsageError(`--resume: ${LAST_RUN} does not exist`);
    const last = readResults(LAST_RUN);
    for (const key of ['commit', 'machine', 'baseline'] as const) {
      if (last[key] !== this.results[key])
        throw new UsageError(
          `--resume: the ${key} of the last run is ${last[key]}, not ${this.results[key]}`,
        );
    }
    this.results = last;
  }
}

const readResults = (path: string): Results => JSON.parse(readFileSync(path, 'utf8')) as Results;

const writeResults = (path: string, results: Results): void =>
  writeFileSync(path, `${JSON.stringify(results, null, 1)}\n`);

/** These scenarios in their order, without the side of `--also`. */
function publishedPartOf(results: Results, scenarioNames: readonly string[]): Results {
  const names = [OURS, CACHING, SYNCED, FLOOR, results.baseline];
  const measured = scenarioNames.map((name) => {
    const { sides, ...rest } = results.measured[name]!;
    return [
      name,
      { ...rest, sides: Object.fromEntries(Object.entries(sides).filter(([side]) => names.includes(side))) },
    ];
  });
  return { ...results, measured: Object.fromEntries(measured) };
}

function publish(results: Results): void {
  writeResults(PUBLISHED, results);
  writeBetween('README.md', 'figures', renderHeadlines(results));
  writeBetween('README.md', 'footprint', renderFootprint(results));
  writeBetween('docs/reference/performance.md', 'figures', renderPublished(results));
  writeFileSync('docs/reference/performance.svg', renderChart(results));
}

/** @returns Number of failed scenarios. */
async function measureAll(chosen: readonly Scenario[], options: Options, book: Book): Promise<number> {
  let failures = 0;
  const failed = (name: string, error: unknown): void => {
    failures++;
    console.log(`${name} failed: ${error instanceof Error ? error.message : error}`);
  };
  for (const setup of setups) {
    const ofSetup = chosen.filter((scenario) => scenario.setup === setup);
    if (ofSetup.length === 0) continue;
    let baseline: Brokers | null = null;
    try {
      baseline = await startBaseline(setup, options);
      if (setup === 'three' && baseline !== null)
        await warmCluster(baseline, ofSetup, CLUSTER_WARM_UP_S.kafka * options.warmUpFactor);
    } catch (error) {
      await baseline?.stop();
      failed(`the baseline of ${ofSetup.length} scenarios`, error);
      continue;
    }
    const kept = new Map<string, Brokers>();
    for (const scenario of ofSetup) {
      try {
        const startedAtMs = performance.now();
        const measured = await measure(scenario, ofSetup, baseline, kept, options);
        book.add(scenario, measured);
        const tookS = ((performance.now() - startedAtMs) / 1000).toFixed(0);
        console.log(renderMeasured(scenario, measured, options.baseline));
        console.log(`  ${chosen.indexOf(scenario) + 1} of ${chosen.length}, ${tookS} s`);
      } catch (error) {
        failed(scenario.name, error);
      }
    }
    await Promise.all(
      [baseline, ...kept.values()].map((brokers) =>
        brokers?.stop().catch((error: unknown) => failed('the end of a broker', error)),
      ),
    );
  }
  return failures;
}

async function measureParts(chosen: readonly Scenario[], options: Options, book: Book): Promise<void> {
  for (const names of Object.values(LIKE_PARTS)) {
    const part = names.flatMap((name) => chosen.filter((scenario) => scenario.name === name));
    if (part.length === 0) continue;
    await measurePart(part, {
      ...options,
      baseline: options.baseline!,
      measured(scenario, sides, rounds, seconds) {
        const measured = recordOf(scenario, sides, rounds, seconds);
        book.add(scenario, measured);
        console.log(renderMeasured(scenario, measured, options.baseline));
      },
    });
  }
}

function scenariosOfParts(only: string): readonly Scenario[] {
  const parts = only === '' ? Object.keys(LIKE_PARTS) : only.split(',');
  const unknown = parts.find((part) => !Object.hasOwn(LIKE_PARTS, part));
  if (unknown !== undefined)
    throw new UsageError(`--only ${unknown}: the parts of --like are ${Object.keys(LIKE_PARTS).join(', ')}`);
  return scenarios.filter(({ name }) => parts.some((part) => LIKE_PARTS[part]!.includes(name)));
}

function chosenOf(only: string): readonly Scenario[] {
  const words = only.split(',');
  const warm = scenarios.filter(({ setup }) => setup !== 'cold');
  const unknown = words.find((word) => !warm.some(({ name }) => name.includes(word)));
  if (unknown !== undefined)
    throw new UsageError(
      `--only ${unknown} matches no scenario; --list names them, and cold ones need --like`,
    );
  return warm.filter(({ name }) => words.some((word) => name.includes(word)));
}

/** Their table has no column for the bare disk, so its turns are left out. */
function headlinesOf(chosen: readonly Scenario[], names: readonly string[]): readonly Scenario[] {
  const headlines = chosen.filter(({ name }) => names.includes(name));
  if (headlines.length === 0) throw new UsageError(`--only matches none of ${names.join(', ')}`);
  return headlines.map(({ disk: _, ...scenario }) => scenario);
}

/** The generator needs a connection for each broker that leads a partition. Both sides get two. */
function onTwoConnections(scenario: Scenario): Scenario {
  const { load } = scenario;
  const hasOne = typeof load === 'object' && load[0]!.startsWith('raw-') && !load.includes('--conns');
  return hasOne ? { ...scenario, load: [...load, '--conns', '2'] } : scenario;
}

const programOf = async (build: string): Promise<string> =>
  build.endsWith('.js') ? resolve(build) : buildOf(build);

async function main(): Promise<number> {
  checkFlags(process.argv.slice(2));
  const { after, has } = commandArgs();
  if (has('--render')) {
    publish(readResults(PUBLISHED));
    return 0;
  }
  const isReplicated = has('--replicated');
  const isHeadline = isReplicated || has('--headline');
  const headlines = isReplicated ? REPLICATED_SCENARIOS : HEADLINE_SCENARIOS;
  const against = after('--against', isHeadline ? 'kafka' : '') || null;
  const isLike = has('--like');
  if (isLike && against !== 'kafka') throw new UsageError('--like needs --against kafka');
  if (isLike && isHeadline) throw new UsageError('--like and --headline are separate runs');
  if (has('--write') && (!isHeadline || against !== 'kafka'))
    throw new UsageError('--write publishes a run against Kafka: it needs --headline or --replicated');
  const isCommit = against !== null && !['kafka', 'processes'].includes(against) && !against.includes(':');
  if (has('--also') && (against !== 'kafka' || isLike))
    throw new UsageError('--also needs Kafka as the baseline, and no --like');
  const other = isCommit ? against : after('--also', '');
  const options: Options = {
    against,
    otherBuild: other === '' ? null : { name: other, program: await programOf(other) },
    baseline: against === 'kafka' ? await nameOfKafka() : against,
    hasCaching: has('--caching') || (isHeadline && against === 'kafka'),
    hasFloor: has('--floor') || (isHeadline && against === 'kafka'),
    hasSynced: isHeadline && against === 'kafka',
    rounds: Number(after('--rounds', '3')),
    copies: Number(after('--copies', '1')),
    seconds: Number(after('--seconds', isLike ? '1' : '2')),
    warmUpFactor: Number(after('--warm-up', String(WARM_UP_S))) / WARM_UP_S,
    keepsBrokers: isHeadline,
  };
  const published = (isReplicated || has('--only')) && has('--write') ? readResults(PUBLISHED) : null;
  if (published !== null && published.baseline !== options.baseline)
    throw new UsageError(
      `The other rows compare with ${published.baseline}, not ${options.baseline}: use --headline`,
    );
  let chosen = (isLike ? scenariosOfParts : chosenOf)(after('--only', ''));
  if (isHeadline) chosen = headlinesOf(chosen, headlines);
  if (against === 'processes') chosen = chosen.map(onTwoConnections);
  if (has('--list')) {
    for (const { name, rows } of scenarios) console.log(`${name.padEnd(27)}${rows[0]!.what}`);
    return 0;
  }
  const machine = thisMachine(has('--node') ? await selectBrokerNode(after('--node', '')) : process.version);
  const book = new Book(machine, options.baseline);
  if (has('--resume')) book.resume();
  const names = chosen.map(({ name }) => name);
  chosen = chosen.filter(({ name }) => !(name in book.results.measured));
  let failures = 0;
  // Kafka is warmed up by the generator, whatever the scenario. The functions with topics run it too.
  if (against === 'kafka' || chosen.some(({ load, topics }) => typeof load !== 'function' || topics))
    await buildGenerator();
  if (!has('--built')) await runOk('npm', ['run', '--silent', 'build'], { timeoutMs: 300_000 });
  // With --like, the warm-up turns fill it.
  if (!isLike) await warmPageCache(Math.min(4096, 1024 * options.seconds));
  if (isLike) await measureParts(chosen, options, book);
  else failures = await measureAll(chosen, options, book);
  console.log(`\n${renderTables(book.results)}\n\n${renderNotes(book.results)}`);
  if (has('--also')) console.log(`\n${renderAgainst(book.results, other)}`);
  if (failures > 0) return 1;
  if (!has('--write')) return 0;
  const results = publishedPartOf(book.results, names);
  publish(published === null ? results : withLaterRun(published, results));
  return 0;
}

runProgram(main);
