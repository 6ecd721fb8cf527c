// A program that no step runs breaks without anybody noticing.
import { readFileSync } from 'node:fs';

const { COMMANDS } = require('../programs.cjs') as { COMMANDS: Record<string, object> };

/** The step `bench-rented` starts it. */
const STARTED_BY_OTHERS = ['bench -- floor'];

function programsWithoutStep(steps: string): readonly string[] {
  return Object.entries(COMMANDS).flatMap(([command, programs]) =>
    Object.keys(programs).flatMap((name, at) => {
      // The first program of a command needs no name.
      const pattern =
        at === 0
          ? `npm run (?:-s|--silent) ${command}[ ']`
          : `npm run (?:-s|--silent) ${command}(?: -- |:)${name}[ ']`;
      return new RegExp(pattern).test(steps) ? [] : [`${command} -- ${name}`];
    }),
  );
}

/** Read as text, because importing the table would load the whole broker. */
const presets = Array.from(
  readFileSync('tests/sim/brokers/presets.ts', 'utf8').matchAll(/\{ name: '(\w+)', turns: [1-9]/g),
  ([, name]) => `npm run -s sim -- ${name} `,
);

const steps =
  readFileSync('.ci/steps.sh', 'utf8').replace('npm run -s sim -- presets ', `$& ${presets.join('')}`) +
  readFileSync('.ci/containers', 'utf8').replaceAll('\n', ' ');

test('every program has a step', () => {
  expect(programsWithoutStep(steps)).toEqual(STARTED_BY_OTHERS);
});

test('a program that loses its step is found', () => {
  expect(programsWithoutStep(steps.replaceAll('chaos -- fsync', 'chaos -- other'))).toContain(
    'chaos -- fsync',
  );
});
