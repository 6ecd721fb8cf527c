/**
 * kills.txt: the failure that found each mutant when it was last tried, and the number of seeds until then.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CANDIDATES } from './candidates';
import type { CheckResult } from './mutant';

export interface Kill {
  readonly rule: string;
  readonly seeds: number;
  readonly seconds: number;
  readonly message: string;
}

const FILE = join('tests', 'mutants', 'kills.txt');
const SEPARATOR = ' | ';
const MESSAGE_LENGTH_MAX = 100;
const HEAD = ['seeds', 'seconds', 'rule', 'simulation', 'planted bug', 'what killed it'];

/** By the name of the mutant; survivors are missing. */
export function readKills(): ReadonlyMap<string, Kill> {
  const rows = readFileSync(FILE, 'utf8').trimEnd().split('\n').slice(1);
  return new Map(
    rows.map((row) => {
      const [seeds, seconds, rule, , name, ...message] = row.split(SEPARATOR);
      const text = message.join(SEPARATOR);
      return [name!, { rule: rule!, seeds: Number(seeds), seconds: Number(seconds), message: text }];
    }),
  );
}

/** Replaces the rows of the mutants that were tried. */
export function writeKills(results: readonly CheckResult[]): void {
  const kills = new Map(readKills());
  for (const { message, mutant, seconds, seedsNeeded } of results) {
    const text = message.split('\n')[0]!.slice(0, MESSAGE_LENGTH_MAX).trim();
    if (seedsNeeded === null) kills.delete(mutant.name);
    else {
      const { name, rule } = mutant;
      kills.set(name, { rule, seeds: seedsNeeded, seconds: Math.ceil(seconds), message: text });
    }
  }
  const rows = CANDIDATES.flatMap(({ mutant }) => {
    const kill = kills.get(mutant.name);
    if (kill === undefined) return [];
    const simulation = mutant.simulation.replace(/^.*\//, '').replace(/\.ts$/, '');
    return [[kill.seeds, kill.seconds, mutant.rule, simulation, mutant.name, kill.message].join(SEPARATOR)];
  });
  writeFileSync(FILE, `${[HEAD.join(SEPARATOR), ...rows].join('\n')}\n`);
}
