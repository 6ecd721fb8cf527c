/** The arguments that the benchmarks of failovers and restarts share. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { buildOf } from '../../support/earlier-build';
import { PROGRAM, UsageError } from '../brokers';

export function positive(flag: string, text: string | number): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1)
    throw new UsageError(`${flag} takes whole numbers above 0, not ${text}`);
  return value;
}

/** The program of each build by its name, beginning with this one. @param others  The value of `--against`. */
export async function buildsOf(others = ''): Promise<Map<string, string>> {
  const builds = new Map([['this build', PROGRAM]]);
  for (const against of others.split(',').filter(Boolean)) {
    const program = against.endsWith('.js') ? against : join(against, PROGRAM);
    builds.set(against, program === against || existsSync(program) ? program : await buildOf(against));
  }
  return builds;
}
