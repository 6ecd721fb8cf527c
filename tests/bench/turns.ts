/** Measures several sides in turns, so that none always runs first. */
import { median } from '../support/statistics';
import { printedRatio } from './figure';

export type Figures = Readonly<Record<string, number>>;

/** The median of one figure over the rounds; undefined if it was not measured. */
export function medianOf(rounds: readonly Figures[] | undefined, name: string): number | undefined {
  const values = (rounds ?? []).flatMap((figures) => figures[name] ?? []);
  return values.length === 0 ? undefined : median(values);
}

/** The ratio of the two medians that are printed beside it; undefined if one is missing or the divisor is 0. */
export function ratioOf(
  ours: readonly Figures[] | undefined,
  theirs: readonly Figures[] | undefined,
  name: string,
): number | undefined {
  const ratio = printedRatio(medianOf(ours, name) ?? Number.NaN, medianOf(theirs, name) ?? Number.NaN);
  return Number.isFinite(ratio) ? ratio : undefined;
}

export interface Side {
  readonly name: string;
  /** @param isTrial  An unmeasured turn: code is compiled, files and internal topics are created. */
  measure(isTrial: boolean): Promise<Figures>;
}

/** One unmeasured round, then `rounds`, each in the opposite order of the previous one. */
export async function inTurns(
  rounds: number,
  sides: readonly Side[],
  rest: () => Promise<void>,
): Promise<Readonly<Record<string, readonly Figures[]>>> {
  const results: Record<string, Figures[]> = {};
  for (const side of sides) {
    results[side.name] = [];
    await side.measure(true);
  }
  for (let round = 0; round < rounds; round++) {
    for (const side of round % 2 === 0 ? sides : [...sides].reverse()) {
      await rest();
      results[side.name]!.push(await side.measure(false));
    }
  }
  return results;
}

/** One side of several like ones: all have their trial, and each measured turn is that of the next one. */
export function inRotation(copies: readonly Side[]): Side {
  let turns = 0;
  return {
    name: copies[0]!.name,
    async measure(isTrial) {
      if (!isTrial) return copies[turns++ % copies.length]!.measure(false);
      for (const copy of copies) await copy.measure(true);
      return {};
    },
  };
}
