/**
 * Compares Pyralog and Kafka at equal durability: both with fsync, both without, and both with their defaults. Each
 * part has its own brokers, and takes about two minutes with the default rounds.
 */
import { type Brokers, restDisk, startFloor, startOurs } from './brokers';
import { turn } from './generator';
import { setKafkaDefault, startKafka } from './kafka';
import { withMachineTime } from './machine-time';
import { CACHING, FLOOR, OURS, SYNCED } from './results';
import { CACHING_SETTINGS, KAFKA_SETTINGS, type Scenario, SHARED_SETTINGS, suitsFloor } from './scenarios';
import { type Figures, inTurns, type Side } from './turns';

type Sides = Readonly<Record<string, readonly Figures[]>>;

export interface PartOptions {
  /** What the tables call Kafka. */
  readonly baseline: string;
  readonly rounds: number;
  readonly seconds: number;
  measured(scenario: Scenario, sides: Sides, rounds: number, seconds: number): void;
}

/** Seconds of load before the first round of a part, shared among its scenarios. */
const WARM_UP_S = { broker: 27, floor: 1.5 };
const FLUSH_KEY = 'log.flush.interval.messages';

/** Runs `load` while Kafka fsyncs every record. A second JVM would need a second warm-up. */
export async function withFsync(kafka: Brokers, load: () => Promise<Figures>): Promise<Figures> {
  await setKafkaDefault(kafka, FLUSH_KEY, '1');
  return load().finally(() => setKafkaDefault(kafka, FLUSH_KEY, null));
}

const startKafkaWith = (settings: readonly string[]): Promise<Brokers> =>
  startKafka('kafka', 1, [...SHARED_SETTINGS, ...KAFKA_SETTINGS, ...settings]);
const startDurable = (): Promise<Brokers> => startOurs('ours', 1, SHARED_SETTINGS);
const startCaching = (): Promise<Brokers> =>
  startOurs('caching', 1, [...SHARED_SETTINGS, ...CACHING_SETTINGS]);

/** Each side gets a new broker, and a single turn that begins as soon as the broker is ready. */
async function measureCold(scenario: Scenario, { baseline, measured }: PartOptions): Promise<void> {
  const seconds = scenario.seconds!;
  const starts = {
    [OURS]: startDurable,
    [CACHING]: startCaching,
    [baseline]: () => startKafkaWith([]),
    [SYNCED]: () => startKafkaWith([`${FLUSH_KEY}=1`]),
  };
  const sides: Record<string, Figures[]> = {};
  for (const [name, start] of Object.entries(starts)) {
    await restDisk();
    const brokers = await start();
    sides[name] = [
      await withMachineTime(() => turn(scenario, brokers, seconds)).finally(() => brokers.kill()),
    ];
    await brokers.stop();
  }
  measured(scenario, sides, 1, seconds);
}

async function measureWarm(part: readonly Scenario[], options: PartOptions): Promise<void> {
  const { baseline, rounds, seconds } = options;
  const writes = part.some(({ section }) => section !== 'Fetch');
  const [kafka, ours, caching, floor] = await Promise.all([
    startKafkaWith([]),
    startDurable(),
    writes ? startCaching() : null,
    part.some(suitsFloor) ? startFloor() : null,
  ]);
  const warmUp = async (brokers: Brokers | null, totalS: number): Promise<void> => {
    const suited = part.filter((scenario) => brokers !== floor || suitsFloor(scenario));
    for (const scenario of brokers === null ? [] : suited) {
      const untilMs = performance.now() + (1000 * totalS) / suited.length;
      // A load that reads a topic ends by itself.
      do await turn(scenario, brokers!, totalS / suited.length);
      while (performance.now() < untilMs);
    }
  };
  try {
    await warmUp(kafka, WARM_UP_S.broker);
    // V8 compiles for about 15 s, and the journal files are filled with zeros before their first use.
    await Promise.all([ours, caching].map((brokers) => warmUp(brokers, WARM_UP_S.broker)));
    await warmUp(floor, WARM_UP_S.floor);
    for (const scenario of part) {
      const load = (brokers: Brokers) => () => withMachineTime(() => turn(scenario, brokers, seconds));
      const loads = {
        [OURS]: load(ours),
        [baseline]: load(kafka),
        ...(caching !== null && { [CACHING]: load(caching), [SYNCED]: () => withFsync(kafka, load(kafka)) }),
        ...(floor !== null && suitsFloor(scenario) && { [FLOOR]: load(floor) }),
      };
      const sides = Object.entries(loads).map(
        ([name, measure]): Side => ({ name, measure: async (isTrial) => (isTrial ? {} : measure()) }),
      );
      options.measured(scenario, await inTurns(rounds, sides, restDisk), rounds, seconds);
    }
  } finally {
    await Promise.all([kafka, ours, caching, floor].map((one) => one?.kill().then(() => one.stop())));
  }
}

export async function measurePart(part: readonly Scenario[], options: PartOptions): Promise<void> {
  if (part[0]!.setup !== 'cold') return measureWarm(part, options);
  for (const scenario of part) await measureCold(scenario, options);
}
