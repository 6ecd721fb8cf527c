/**
 * Makes a failing run smaller: fewer kinds of faults, fewer clients, a shorter
 * storm, as long as it still breaks the same invariant.
 */
import { isDeepStrictEqual } from 'node:util';
import { FAULTS, NO_CLIENTS, type Plan, type Preset } from './plan';
import { type RunReport, runBrokers } from './run';

/** The message of a violation begins with the name of its invariant. */
const invariantOf = ({ failure }: RunReport): string | undefined => failure?.match(/^(?:[\w-]+: ){0,2}/)?.[0];

/** Smaller runs draw other numbers, so the last failure may be another bug: the report says which one. */
export async function shrink(preset: Preset, seed: number): Promise<RunReport> {
  const run = (changes: Partial<Plan>, isTracing = false): Promise<RunReport> =>
    runBrokers({ seed, isTracing, plan: { ...preset(seed), ...changes } });
  let kept: Partial<Plan> = {};
  let report = await run(kept);
  const tryOut = async (changes: Partial<Plan>): Promise<void> => {
    const candidate = await run({ ...kept, ...changes });
    if (invariantOf(candidate) !== invariantOf(report)) return;
    report = candidate;
    kept = { ...kept, ...changes };
  };
  for (const feature of report.plan.features ?? [])
    await tryOut({ features: report.plan.features!.filter((other) => other !== feature) });
  for (const kind of FAULTS) {
    const { faultEveryMs } = report.plan;
    if (faultEveryMs[kind] > 0) await tryOut({ faultEveryMs: { ...faultEveryMs, [kind]: 0 } });
  }
  for (const [part, none] of Object.entries(NO_CLIENTS))
    if (!isDeepStrictEqual(report.plan[part as keyof Plan], none)) await tryOut({ [part]: none });
  if (report.plan.topics.length > 1) await tryOut({ topics: report.plan.topics.slice(0, 1) });
  for (let round = 0; round < 4; round++) await tryOut({ stormMs: report.plan.stormMs * 0.6 });
  return run(kept, true);
}
