/**
 * Random walks, for requests that no scenario covers. Each has its own topics, groups and producers, and a
 * seed that determines its steps. It ends at the first unintended difference, which is then reduced to as few
 * steps as possible and printed as a scenario.
 */
import { SeededRandom } from '../../sim/random';
import type { Location } from '../allowed';
import type { Difference } from '../compare';
import { type Listener, type Pair, Run } from '../interpreter';
import { parseScenario } from '../language';
import type { Report } from '../report';
import type { Result } from '../side';
import { consumerMoves } from './consumers';
import { groupMoves } from './groups';
import { recordMoves } from './records';
import { shareMoves } from './shares';
import { type Part, shrink } from './shrink';
import { streamsMoves } from './streams';
import { topicMoves } from './topics';
import { transactionMoves } from './transactions';
import { type Move, World } from './world';

export interface WalkOptions {
  readonly seed: number;
  /** Number of compared requests, over all walks. */
  readonly steps: number;
  /** Runs only this walk; null runs all. */
  readonly walk: number | null;
  /** Walks of a share group in place of all others. Their fetches wait, so they are slow. */
  readonly isOfShares?: boolean;
}

/** Creates a new pair of sides whose names have this prefix. */
export type PairOf = (name: string, maxWaitMs?: number) => Pair;

/** Walks mostly wait for a disk or another thread. */
const SIDE_BY_SIDE = 8;
const STEPS_OF_ONE = 250;
/** Least percentage of answers of Kafka without an error: walks with mostly errors reach little. */
const SUCCESS_MIN = 60;
/** Stops after this many differences. */
const FINDINGS_MAX = 5;
const SHRINK_WITHIN_MS = 60_000;
/** With steps left out, others may wait in vain. */
const REPLAY_PATIENCE_MS = 1_500;
/** Name of the walks in `allowed.txt`. */
const NAME = 'walk';

interface Finding {
  readonly place: Location;
  readonly differences: readonly Difference[];
}

interface Found extends Finding {
  readonly walk: number;
  readonly parts: readonly Part[];
}

const commonMoves: readonly Move[] = [...topicMoves, ...recordMoves, ...groupMoves, ...transactionMoves];
/**
 * Some walks have only groups of one protocol, whose broker assigns: few steps depend on each other, and are soon
 * reduced.
 */
function movesOf(walk: number): readonly Move[] {
  if (walk % 4 === 0) return consumerMoves;
  return walk % 8 === 6 ? streamsMoves : commonMoves;
}

function pickMove(random: SeededRandom, moves: readonly Move[]): Move {
  let at = random.below(moves.reduce((sum, { weight }) => sum + weight, 0));
  return moves.find(({ weight }) => {
    at -= weight;
    return at < 0;
  })!;
}

/** Runs lines and keeps the first unintended difference. */
class Path implements Listener {
  finding: Finding | null = null;
  /** An answer of Kafka after which the walk cannot go on. */
  problem: string | null = null;
  steps = 0;
  successes = 0;
  #last: Result | null = null;
  readonly #run: Run;

  constructor(
    readonly pair: Pair,
    readonly check: (
      location: Location,
      kafka: Result,
      differences: readonly Difference[],
    ) => readonly Difference[],
  ) {
    this.#run = new Run(NAME, pair, this);
  }

  get isOver(): boolean {
    return this.finding !== null || this.problem !== null;
  }

  async line(text: string): Promise<Result | null> {
    this.#last = null;
    if (!this.isOver) await this.#run.steps(parseScenario(NAME, text).steps);
    return this.#last;
  }

  compared(place: Location, _line: number, kafka: Result, differences: readonly Difference[]): void {
    this.#last = kafka;
    this.steps++;
    if (kafka.outcome === 'answer' && [...kafka.codes].every((code) => code === 0)) this.successes++;
    const left = this.check(place, kafka, differences);
    if (left.length > 0) this.finding ??= { place, differences: left };
  }

  wrong(_scenario: string, _line: number, why: string): void {
    this.problem ??= why;
  }

  close(): void {
    this.pair.kafka.close();
    this.pair.ours?.close();
  }
}

export class Walks {
  #walks = 0;
  #steps = 0;
  #successes = 0;
  #problems = 0;
  readonly #found: Found[] = [];

  constructor(
    readonly options: WalkOptions,
    readonly pairOf: PairOf,
    readonly report: Report,
  ) {}

  async run(): Promise<void> {
    const { seed, steps, walk } = this.options;
    if (walk !== null) {
      await this.#walk(walk);
      return this.#showAll();
    }
    const startMs = performance.now();
    const worker = async (): Promise<void> => {
      while (this.#steps < steps && this.#found.length + this.#problems < FINDINGS_MAX) {
        await this.#walk(++this.#walks);
      }
    };
    await Promise.all(Array.from({ length: SIDE_BY_SIDE }, worker));
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    await this.#showAll();
    const percent = Math.floor((100 * this.#successes) / this.#steps);
    console.log(
      `walks of seed ${seed}: ${this.#walks} with ${this.#steps} steps, ${percent} % of them successful, ${seconds} s`,
    );
    if (percent < SUCCESS_MIN) this.report.failed(`only ${percent} % of the walks' steps succeed`);
    if (this.#steps < steps) this.report.failed(`the walks gave up after ${this.#steps} of ${steps} steps`);
  }

  async #walk(number: number): Promise<void> {
    const random = new SeededRandom(this.options.seed * 10_000 + number);
    const moves = this.options.isOfShares ? shareMoves : movesOf(number);
    const { report } = this;
    const path = new Path(this.pairOf(`${NAME}-${number}`), (location, kafka, differences) =>
      report.count(location, path.steps, kafka, differences),
    );
    const parts: string[][] = [];
    const world = new World(random, (line) => {
      if (!path.isOver) parts[parts.length - 1]!.push(line);
      return path.line(line);
    });
    try {
      while (path.steps < STEPS_OF_ONE && !path.isOver) {
        parts.push([]);
        await pickMove(random, moves).go(world);
      }
    } catch (error) {
      path.problem ??= error instanceof Error ? error.message : String(error);
    }
    path.close();
    this.#steps += path.steps;
    this.#successes += path.successes;
    const done = parts.filter((part) => part.length > 0);
    if (path.problem !== null) {
      const last = done.slice(-5).flat().join('\n');
      report.failed(`walk ${number} of seed ${this.options.seed} cannot go on: ${path.problem}\n${last}`);
      this.#problems++;
    }
    if (path.finding !== null) this.#found.push({ ...path.finding, walk: number, parts: done });
  }

  /** Reduces the findings one after the other, so that load does not change the timing. */
  async #showAll(): Promise<void> {
    for (const found of this.#found) await this.#show(found);
  }

  async #show({ walk: number, parts, ...finding }: Found): Promise<void> {
    const wanted = signatureOf(finding);
    let replays = 0;
    let ending = '';
    const shows = async (candidate: readonly Part[]): Promise<boolean> => {
      const pair = this.pairOf(`${NAME}-${number}-${++replays}`, REPLAY_PATIENCE_MS);
      const path = new Path(pair, (location, _, differences) =>
        this.report.unintendedOf(location, differences),
      );
      try {
        for (const line of candidate.flat()) await path.line(line);
        ending = path.problem ?? 'nothing differed';
      } catch (error) {
        // A step that it depends on was left out.
        ending = String(error);
      }
      path.close();
      if (path.finding !== null) ending = `first ${signatureOf(path.finding)}`;
      return path.finding !== null && signatureOf(path.finding) === wanted;
    };
    const { place, differences } = finding;
    const where = `walk ${number} of seed ${this.options.seed}: ${place.api} v${place.version}`;
    if (await shows(parts)) {
      const untilMs = performance.now() + SHRINK_WITHIN_MS;
      const isLate = (): boolean => performance.now() > untilMs;
      const short = await shrink(parts, shows, isLate);
      const lines = await shrink(
        short.flat().map((line) => [line]),
        shows,
        isLate,
      );
      this.report.differs(where, differences);
      console.log(`as a scenario, after ${replays} replays:\n${lines.flat().join('\n')}\n`);
    } else {
      this.report.differs(`${where}, not again when repeated (${ending})`, differences);
      console.log(`its last steps:\n${parts.flat().slice(-20).join('\n')}\n`);
    }
  }
}

/** The same for equal differences in other places of an answer or with other numbers. */
function signatureOf({ place, differences }: Finding): string {
  return `${place.api} ${differences[0]!.path.replace(/\[[^\]]*\]/g, '[]')}`;
}
