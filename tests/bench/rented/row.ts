/** A row is measured once for each variant and side. Its targets compare figures of the same run. */
import type { Network } from '../../chaos/lasting/network';
import type { Figures } from '../turns';
import { atLeast, atMost, type CheckResult, plain } from '../verdicts';
import type { Side, Subject } from './deployment';
import type { Limits } from './volume';

export interface Sizes {
  /** The length of one phase. */
  readonly seconds: number;
  /** The data that a broker holds. */
  readonly megabytes: number;
  /** Of the large topic. */
  readonly partitions: number;
}

export interface Trial extends Subject, Sizes {
  readonly limits: Limits;
  readonly network: Network;
}

export type BySide = Partial<Record<Side, Figures>>;

export interface Row {
  /** For `--only`. Variants share it. */
  readonly name: string;
  readonly variant?: string;
  /** The volume is not its subject, so it runs only on the first one. */
  readonly hasOneVolume?: true;
  /** The sides that its targets need, and those that can be measured for comparison. */
  readonly sides: readonly Side[];
  readonly optionalSides: readonly Side[];
  measure(trial: Trial): Promise<Figures>;
  judge(found: BySide): CheckResult[];
}

export function ratioTo(found: BySide, side: Side, name: string): number | undefined {
  const [ours, theirs] = [found.ours?.[name], found[side]?.[name]];
  return ours === undefined || theirs === undefined ? undefined : ours / theirs;
}

const unlessMissing =
  (check: typeof atLeast) =>
  (what: string, value: number | undefined, unit: string, bound: number): CheckResult =>
    value === undefined ? plain(what, 'not measured') : check(what, value, unit, bound);

export const upTo = unlessMissing(atMost);
export const from = unlessMissing(atLeast);
