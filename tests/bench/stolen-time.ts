/**
 * Tells how much processor time the host of a virtual machine withheld during a turn. A host with a quota stops
 * all processes for milliseconds at a time, which looks like a slow broker in the percentiles.
 */
import { existsSync, readFileSync } from 'node:fs';
import type { Figures } from './turns';

const STAT = '/proc/stat';
/** Its first line counts ticks: user, nice, system, idle, iowait, irq, softirq, steal. */
const STEAL = 7;

/** @param before, after  The text of /proc/stat. */
export function stolenPercent(before: string, after: string): number {
  const ticksOf = (stat: string): number[] =>
    stat
      .split(/\s+/, STEAL + 2)
      .slice(1)
      .map(Number);
  const earlier = ticksOf(before);
  const passed = ticksOf(after).map((ticks, at) => ticks - earlier[at]!);
  return (
    (100 * passed[STEAL]!) /
    Math.max(
      1,
      passed.reduce((sum, ticks) => sum + ticks),
    )
  );
}

/** Adds `stolen_percent` to the figures, on Linux. */
export async function withStolenTime(measure: () => Promise<Figures>): Promise<Figures> {
  if (!existsSync(STAT)) return measure();
  const before = readFileSync(STAT, 'latin1');
  const figures = await measure();
  return { ...figures, stolen_percent: stolenPercent(before, readFileSync(STAT, 'latin1')) };
}
