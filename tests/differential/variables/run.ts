/** `npm run differential -- variables`: compares the settings from a container's variables with those of Kafka's Docker wrapper. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jarFolder } from '../../../compat-tests/jvm';
import { runOk } from '../../../compat-tests/process';
import { brokerKeys } from '../../../src/config/broker-config';
import { KEYS_WITH_EMPTY_VALUE } from '../../../src/config/empty-values';
import { readEnvironment } from '../../../src/config/environment/environment';
import { variableFor } from '../../../src/config/environment/variables';
import {
  brokersOf,
  ignoredBy,
  sourcesOf,
  type Variables,
} from '../../src/config/environment/compose-brokers';
import { fetchKafka } from '../peer';

/** The image's scripts set these, before or after the wrapper runs. */
const OF_SCRIPTS = /^(?:cluster\.id|listeners|java\.security\.auth\.login\.config)$/;

/** Every file for Apache's image, alone and with each leftover variable. The first also gets each setting in turn. */
function cases(): readonly (readonly [name: string, variables: Variables])[] {
  const brokers = brokersOf('apache');
  const additions = (variables: Variables, isFirst: boolean): (readonly [string, string])[] => [
    ['UNRELATED', '1'],
    ...Object.entries(ignoredBy('apache', variables)),
    ...KEYS_WITH_EMPTY_VALUE.map((key) => [variableFor('KAFKA_', key), ''] as const),
    ...(isFirst ? [...brokerKeys.keys()].map((key) => [variableFor('KAFKA_', key), '7'] as const) : []),
  ];
  return brokers.flatMap(({ name, variables }, at) =>
    additions(variables, at === 0).map(
      ([added, value]) => [`${name} with ${added}`, { [added]: value, ...variables }] as const,
    ),
  );
}

async function settingsOfKafka(containers: readonly Variables[]): Promise<ReadonlyMap<string, string>[]> {
  await fetchKafka();
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-variables-'));
  try {
    const input = join(folder, 'variables');
    const lineOf = (variables: Variables) =>
      Object.entries(variables)
        .map((pair) => pair.join('='))
        .join('\t');
    writeFileSync(input, containers.map(lineOf).join('\n'));
    const args = [
      '-XX:TieredStopAtLevel=1',
      '-cp',
      join(jarFolder('java'), '*'),
      'tests/differential/variables/Settings.java',
      input,
    ];
    const stdout = await runOk('java', args, { timeoutMs: 500_000 });
    return stdout
      .split('\n')
      .map((line) => new Map(line.split('\t').map((one) => one.split(/=(.*)/s, 2) as [string, string])));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function compareVariables(): Promise<number> {
  const all = cases();
  const ofKafka = await settingsOfKafka(all.map(([, variables]) => variables));
  let failedCount = 0;
  for (const [at, [name, variables]] of all.entries()) {
    const { settings, variableOf } = readEnvironment(sourcesOf(variables), null);
    const kafka = ofKafka[at]!;
    const keys = [
      ...[...kafka.keys()].filter((key) => brokerKeys.has(key)),
      ...[...variableOf.keys()].filter((key) => !OF_SCRIPTS.test(key)),
    ];
    const different = [...new Set(keys)].filter((key) => settings.get(key) !== kafka.get(key));
    if (different.length === 0) continue;
    failedCount++;
    for (const key of different)
      console.log(`not ok ${name}: ${key} is ${settings.get(key)}, but ${kafka.get(key)} in Kafka`);
  }
  console.log(`variables: ${all.length - failedCount} passed, ${failedCount} failed`);
  return failedCount === 0 ? 0 : 1;
}
