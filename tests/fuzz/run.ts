/**
 * The loop of the fuzz test: unchanged seeds, frames with a known verdict, then mutations. A
 * seed always gives the same cases.
 */
import { SeededRandom } from '../sim/random';
import { check } from './checker';
import type { Corpus, Kind, Read, Seed } from './corpus';
import { mutate } from './mutate';
import { readRequest } from './readers';
import { type Checked, isKnownDifference } from './verdicts';

export interface FuzzOptions {
  readonly seed: number;
  /** The first case, and the number of cases. */
  readonly first: number;
  readonly count: number;
  readonly kinds: readonly Kind[];
  readonly checked: readonly Checked[];
  readonly problemsMax: number;
  /** Called before each case, with -1 for unchanged bytes; shows an observer which case hangs. */
  readonly onCase?: (index: number) => void;
  /** Adds a bug to every reader, to check that it is found. */
  readonly inject?: (read: Read) => Read;
}

export interface Problem {
  /** For `--first` with `--count 1`; -1 for unchanged bytes. */
  readonly index: number;
  readonly name: string;
  readonly problem: string;
  readonly hex: string;
}

export interface KindReport {
  cases: number;
  refused: number;
  /** Highest allocation of a refused case beyond three times its size. */
  refusedSizeBytesMax: number;
  elapsedMsMax: number;
}

export interface FuzzReport {
  readonly kinds: Partial<Record<Kind, KindReport>>;
  readonly checked: number;
  readonly problems: readonly Problem[];
}

/** One case in ten is a batch; the rest are frames, mostly requests, which any client can send. */
const WEIGHTS: Readonly<Record<Kind, number>> = {
  request: 54,
  response: 18,
  record: 12,
  stream: 6,
  batch: 10,
};

export const allKinds = Object.keys(WEIGHTS) as readonly Kind[];

export function runFuzz(corpus: Corpus, options: FuzzOptions): FuzzReport {
  const inject = options.inject ?? ((read: Read) => read);
  const report: FuzzReport & { checked: number; problems: Problem[] } = {
    kinds: {},
    checked: 0,
    problems: [],
  };
  const add = (index: number, name: string, problem: string, bytes: Buffer): void => {
    report.problems.push({ index, name, problem, hex: bytes.toString('hex') });
  };
  const isFull = (): boolean => report.problems.length >= options.problemsMax;
  const kinds = options.kinds.flatMap((kind) => new Array<Kind>(WEIGHTS[kind]).fill(kind));

  if (options.first === 0) {
    for (const one of options.kinds.includes('request') ? options.checked : []) {
      const { name, bytes, isTaken } = one;
      if (isFull()) return report;
      options.onCase?.(-1);
      const { refusal, problem } = check('request', inject(readRequest), bytes, 1);
      report.checked += 1;
      if (problem !== null) add(-1, name, problem, bytes);
      else if ((refusal === null) !== isTaken && !isKnownDifference(one, refusal)) {
        add(-1, name, isTaken ? `Apache takes it, here: ${refusal}` : 'Apache refuses it', bytes);
      }
    }
    for (const { kind, name, bytes, read } of options.kinds.flatMap((one) => corpus[one])) {
      if (isFull()) return report;
      options.onCase?.(-1);
      const { refusal, problem } = check(kind, inject(read), bytes, 0);
      if (problem !== null) add(-1, name, problem, bytes);
      // The oracle's verdicts about batches are tested in storage.
      else if (refusal !== null && kind !== 'batch') add(-1, name, `is refused as it is: ${refusal}`, bytes);
    }
  }

  for (let index = options.first; index < options.first + options.count && !isFull(); index += 1) {
    options.onCase?.(index);
    const { seed, bytes, chance } = caseOf(corpus, kinds, options.seed, index);
    const assessment = check(seed.kind, inject(seed.read), bytes, chance);
    count(report.kinds, seed.kind, bytes.length, assessment);
    if (assessment.problem !== null) add(index, seed.name, assessment.problem, bytes);
  }
  return report;
}

const CASES_PER_SEED = 1_000_000_000;

export function caseOf(
  corpus: Corpus,
  kinds: readonly Kind[],
  seedNumber: number,
  index: number,
): { readonly seed: Seed; readonly bytes: Buffer; readonly chance: number } {
  const random = new SeededRandom(seedNumber * CASES_PER_SEED + index);
  const seeds = corpus[random.pick(kinds)];
  const seed = random.pick(seeds);
  const bytes = mutate(random, seed.bytes, random.pick(seeds).bytes);
  return { seed, bytes, chance: random.word() };
}

function count(
  kinds: Partial<Record<Kind, KindReport>>,
  kind: Kind,
  sizeBytes: number,
  assessment: { refusal: string | null; allocatedSizeBytes: number; elapsedMs: number },
): void {
  kinds[kind] ??= { cases: 0, refused: 0, refusedSizeBytesMax: 0, elapsedMsMax: 0 };
  const row = kinds[kind];
  row.cases += 1;
  if (assessment.refusal !== null) {
    row.refused += 1;
    row.refusedSizeBytesMax = Math.max(
      row.refusedSizeBytesMax,
      assessment.allocatedSizeBytes - 3 * sizeBytes,
    );
  }
  row.elapsedMsMax = Math.max(row.elapsedMsMax, assessment.elapsedMs);
}
