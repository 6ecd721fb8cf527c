import type { SeededRandom } from '../../sim/random';

/**
 * How far an input got. `malformed`: the parser's first check rejected it. `rejected`: a later check did.
 * A run fails if too few inputs are `rejected` or `accepted`, since it would then test only the first check.
 */
export type Outcome = 'malformed' | 'rejected' | 'accepted';

/** One parser and a generator of its inputs. */
export interface FuzzTarget<Input = unknown> {
  /** Must depend only on `random`, so that a seed and an index reproduce the input. */
  generate(random: SeededRandom): Input;
  /** Catches only the rejection that the parser declares. Any exception that escapes fails the run. */
  run(input: Input): Outcome | Promise<Outcome>;
  /** Frees what would keep the process alive. */
  close?(): Promise<void>;
  /** The CPU time that one input may take, in multiples of `controlMs()`. Default: 250. */
  readonly cpuRatioMax?: number;
  /** The share of `--count` that is run, for a target whose inputs are expensive. Default: 1. */
  readonly countShare?: number;
  /** The share of inputs that must get past the first check. Default: 0.2. */
  readonly passedShareMin?: number;
}

/** What the file of a target exports. */
export interface TargetModule {
  createTarget(): FuzzTarget | Promise<FuzzTarget>;
}
