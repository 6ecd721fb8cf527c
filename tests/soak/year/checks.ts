/** Decides from the samples of a run whether the broker has levelled off. */

const MIB = 2 ** 20;
/** In multiples of the control time. V8's collector and cold code alone take up to about half of this. */
const STALL_RATIO_MAX = 150;
/** The busy week, and seven more in which its state expires and is compacted away. */
const BUSY_AND_RECOVERY_DAYS = 56;

/** How far each measure may exceed its earlier maximum: a factor, and an amount for noise. Steady growth doubles it. */
const TOLERANCES = {
  heapBytes: [1.1, MIB],
  externalBytes: [1.25, 16 * MIB],
  rssBytes: [1.25, 16 * MIB],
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
  /** The result of `controlMs()` on the machine of the run. */
  readonly controlMs: number;
}

/** From this day on, the broker must be as small as before the busy period. */
export const recoveredDayOf = (days: number): number =>
  Math.floor(days / 2 + Math.min(BUSY_AND_RECOVERY_DAYS, days / 4));

export const formatMeasure = (name: string, value: number): string =>
  name.endsWith('Bytes')
    ? `${name.slice(0, -'Bytes'.length)}MiB ${(value / MIB).toFixed(1)}`
    : `${name} ${Math.round(value)}`;

/**
 * Compares the time after the busy period with the first half of the run, which precedes it. The busy period and the
 * recovery from it count only for the peak memory and the stalls.
 */
export function problemsOf(
  samples: readonly Sample[],
  { checksCpuTime, controlMs, days, memoryMib }: CheckOptions,
): string[] {
  const problems: string[] = [];
  const check = (name: Measure, fromDay: number, limit: number): void => {
    if (name.endsWith('Ms') && !checksCpuTime) return;
    const measured = samples.filter((sample) => sample.day >= fromDay && name in sample);
    const above = measured.filter((sample) => sample[name]! > limit);
    if (measured.length === 0 || !Number.isFinite(limit)) problems.push(`${name} was not measured.`);
    else if (above.length > 0) {
      const when = [...new Set(above.map(({ day }) => Math.round(day)))].join(', ');
      problems.push(
        `${formatMeasure(name, maximumOf(name, above))} is above the limit of ${formatMeasure(name, limit)} (days: ${when}).`,
      );
    }
  };
  const before = samples.filter(({ day }) => day <= days / 2);
  for (const [name, [factor, noise]] of Object.entries(TOLERANCES))
    check(name as Measure, recoveredDayOf(days), factor * maximumOf(name as Measure, before) + noise);
  check('peakRssBytes', 0, memoryMib * MIB);
  check('stallMs', 0, STALL_RATIO_MAX * controlMs);
  return problems;
}

const maximumOf = (name: Measure, samples: readonly Sample[]): number =>
  Math.max(...samples.flatMap((sample) => sample[name] ?? []));
