/** Decides from the samples of a run whether the broker has levelled off. */

const MIB = 2 ** 20;
const STALL_MS_MAX = 50;

/** How far each measure may exceed its earlier maximum: a factor, and an amount for noise. Steady growth doubles it. */
const TOLERANCES = {
  heapBytes: [1.1, MIB],
  externalBytes: [1.25, 16 * MIB],
  descriptors: [1.25, 50],
  files: [1.25, 50],
  diskBytes: [1.25, MIB],
  restartReadBytes: [1.25, MIB],
  restartCpuMs: [1.5, 200],
  recoveryCpuMs: [1.5, 500],
} as const;

export type Measure = keyof typeof TOLERANCES | 'peakRssBytes' | 'stallMs';
export type Sample = { readonly day: number } & Partial<Readonly<Record<Measure, number>>>;

export interface CheckOptions {
  readonly days: number;
  readonly memoryMib: number;
  /** CPU times vary with the load of the machine. */
  readonly checksCpuTime: boolean;
}

export const formatMeasure = (name: string, value: number): string =>
  name.endsWith('Bytes')
    ? `${name.slice(0, -'Bytes'.length)}MiB ${(value / MIB).toFixed(1)}`
    : `${name} ${Math.round(value)}`;

/**
 * Compares the last quarter of the steady load with its first half. The busy period after it counts only for the peak
 * memory and the stalls: a compacted log keeps the size of a burst until as many bytes have been written again.
 */
export function problemsOf(
  samples: readonly Sample[],
  { checksCpuTime, days, memoryMib }: CheckOptions,
): string[] {
  const problems: string[] = [];
  const maximum = (name: Measure, fromDay: number, toDay: number): number =>
    Math.max(
      ...samples.flatMap((sample) =>
        sample.day >= fromDay && sample.day <= toDay ? (sample[name] ?? []) : [],
      ),
    );
  const check = (name: Measure, fromDay: number, limit: number, toDay = days): void => {
    if (name.endsWith('Ms') && !checksCpuTime) return;
    const value = maximum(name, fromDay, toDay);
    if (!Number.isFinite(value + limit)) problems.push(`${name} was not measured.`);
    else if (value > limit)
      problems.push(`${formatMeasure(name, value)} is above the limit of ${formatMeasure(name, limit)}.`);
  };
  for (const [name, [factor, noise]] of Object.entries(TOLERANCES))
    check(name as Measure, 0.75 * days, factor * maximum(name as Measure, 0, days / 2) + noise);
  check('peakRssBytes', 0, memoryMib * MIB, Number.POSITIVE_INFINITY);
  check('stallMs', 0, STALL_MS_MAX, Number.POSITIVE_INFINITY);
  return problems;
}
