/** Collects and prints the results of a run. */
import type { Allowance, Location } from './allowed';
import type { Difference } from './compare';
import { Coverage } from './coverage';
import type { Listener } from './interpreter';
import type { Result } from './side';

/** Limit for printed differences of one request; they usually have one cause. */
const SHOWN_PER_STEP = 8;

export interface Ending {
  /** Every scenario ran, so every line of allowed.txt must have been used. */
  readonly isWhole: boolean;
  /** Least number of compared (API, version, error code) triples in a whole run. */
  readonly triplesMin: number;
  readonly withTriples: boolean;
}

export class Report implements Listener {
  readonly startMs = Date.now() - 1_000;
  /** Makes names new on a broker that has served earlier runs. */
  readonly runName = Date.now().toString(36).slice(-6);
  readonly coverage = new Coverage();
  readonly #needed = new Map<Allowance, number>();
  readonly #failures: string[] = [];
  #comparisons = 0;
  #scenarios = 0;
  #intended = 0;
  #unintended = 0;
  /** Requests with an unintended difference. */
  #different = 0;
  #unanswered = 0;

  constructor(
    readonly allowed: readonly Allowance[],
    readonly isShown: boolean,
  ) {}

  compared(location: Location, line: number, kafka: Result, differences: readonly Difference[]): void {
    const left = this.count(location, line, kafka, differences);
    if (left.length > 0)
      this.differs(`${location.scenario}:${line} ${location.api} v${location.version}`, left);
  }

  /** Returns the unintended differences, for `differs`. */
  count(
    location: Location,
    line: number,
    kafka: Result,
    differences: readonly Difference[],
  ): readonly Difference[] {
    this.#comparisons++;
    if (this.isShown) {
      const text = `${kafka.outcome} ${JSON.stringify(kafka.value)}`;
      console.log(`${location.scenario}:${line} ${location.api} v${location.version} ${text}`);
    }
    if (kafka.outcome === 'answer' && location.api !== 'raw') {
      this.coverage.add(location.api, location.version, kafka.codes);
    } else this.#unanswered++;
    const left = this.unintendedOf(location, differences);
    this.#intended += differences.length - left.length;
    return left;
  }

  unintendedOf(location: Location, differences: readonly Difference[]): readonly Difference[] {
    return differences.filter((difference) => !this.#isAllowed(location, difference));
  }

  differs(where: string, left: readonly Difference[]): void {
    this.#unintended += left.length;
    this.#different++;
    console.log(`\n${where}`);
    for (const { path, kafka: theirs, ours } of left.slice(0, SHOWN_PER_STEP)) {
      console.log(`  ${path}\n    kafka ${theirs}\n    ours  ${ours}`);
    }
    if (left.length > SHOWN_PER_STEP) console.log(`  and ${left.length - SHOWN_PER_STEP} more`);
  }

  #isAllowed(location: Location, difference: Difference): boolean {
    let isAllowed = false;
    // Marks all matching lines: of two equivalent ones, neither is stale.
    for (const allowance of this.allowed) {
      if (!allowance.matches(location, difference)) continue;
      this.#needed.set(allowance, (this.#needed.get(allowance) ?? 0) + 1);
      isAllowed = true;
    }
    return isAllowed;
  }

  wrong(scenario: string, line: number, why: string): void {
    this.failed(`${scenario}:${line} ${why}`);
  }

  get failureCount(): number {
    return this.#failures.length + this.#different;
  }

  failed(why: string): void {
    this.#failures.push(why);
    console.log(`\nFAILED ${why}`);
  }

  scenarioDone(name: string, durationMs: number): void {
    this.#scenarios++;
    console.log(`${name}: ${(durationMs / 1000).toFixed(1)} s`);
  }

  /** Prints the counts; true when the run has passed. */
  finish(options: Ending): boolean {
    const stale = options.isWhole
      ? this.allowed.filter((allowance) => !allowance.isSometimes && !this.#needed.has(allowance))
      : [];
    for (const { line, text } of stale) console.log(`\nallowed.txt:${line} is needed by nothing: ${text}`);
    if (options.isWhole && this.coverage.count < options.triplesMin) {
      this.failed(`only ${this.coverage.count} of at least ${options.triplesMin} triples`);
    }
    console.log('');
    if (options.withTriples) for (const line of this.coverage.lines()) console.log(line);
    for (const why of this.#failures) console.log(`FAILED ${why.split('\n')[0]}`);
    console.log(
      [
        `${this.#scenarios} scenarios, ${this.#comparisons} requests compared (${this.#unanswered} without an answer)`,
        `${this.coverage.count} (API, version, error code) triples of Kafka`,
        `differences: ${this.#unintended} unintended, ${this.#intended} intended by ${this.#needed.size} lines of allowed.txt, ${stale.length} stale lines`,
        `${((Date.now() - this.startMs) / 1000).toFixed(0)} s`,
      ].join('\n'),
    );
    const failed = this.#failures.length + stale.length + this.#different;
    console.log(`differential: ${this.#comparisons - this.#different} passed, ${failed} failed`);
    return this.#unintended === 0 && stale.length === 0 && this.#failures.length === 0;
  }
}
