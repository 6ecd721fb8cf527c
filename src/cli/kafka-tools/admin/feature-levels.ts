/** The feature levels of Kafka's releases, and the subcommands that print them without a broker. */
import { illegal, TerseError } from '../java/errors';
import { exitCodeOf } from '../shell/admin';
import { type OptionTable, text } from '../shell/options';
import type { Subcommand } from '../shell/subcommands';

export const METADATA_VERSION = 'metadata.version';

const LEVEL_MIN = 7;
/** From `LEVEL_MIN` on, one per level. The last one is not stable in Kafka 4.4. */
const metadataVersions = `
  3.3-IV3 3.4-IV0 3.5-IV0 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6-IV2 3.7-IV0 3.7-IV1 3.7-IV2 3.7-IV3 3.7-IV4 3.8-IV0
  3.9-IV0 4.0-IV0 4.0-IV1 4.0-IV2 4.0-IV3 4.1-IV0 4.1-IV1 4.2-IV0 4.2-IV1 4.3-IV0 4.4-IV0 4.4-IV1 4.4-IV2 4.5-IV0`
  .trim()
  .split(/\s+/);
const stableVersions = metadataVersions.slice(0, -1);
export const LATEST_VERSION = stableVersions.at(-1)!;

const ELIGIBLE_LEADERS = 'eligible.leader.replicas.version';

/** For each feature, the metadata versions from which its levels 1, 2, ... are the default. */
const features: ReadonlyMap<string, readonly string[]> = new Map([
  ['kraft.version', ['3.9-IV0']],
  ['transaction.version', ['4.0-IV2', '4.0-IV2']],
  ['group.version', ['4.0-IV0']],
  [ELIGIBLE_LEADERS, ['4.1-IV0']],
  ['share.version', ['4.2-IV0', '4.4-IV0']],
  ['streams.version', ['4.2-IV1']],
]);

/** Accepts `4.1-IV0`, and `4.1` or `4.1.2` for the last level of that release. @throws TerseError */
export function metadataLevelOf(version: string): number {
  const key = version.split('.').slice(0, 2).join('.');
  const at = Math.max(
    metadataVersions.indexOf(key),
    stableVersions.findLastIndex((name) => name.startsWith(`${key}-`)),
  );
  if (at < 0)
    throw new TerseError(
      `Unknown metadata.version '${version}'. Supported metadata.version are: ${metadataVersions.join(', ')}`,
    );
  return LEVEL_MIN + at;
}

export const levelText = (feature: string, level: number): string =>
  feature === METADATA_VERSION ? (metadataVersions[level - LEVEL_MIN] ?? `UNKNOWN ${level}`) : String(level);

/** The default level of every other feature. */
export const defaultLevels = (metadataLevel: number): ReadonlyMap<string, number> =>
  new Map(
    [...features].map(([name, since]) => [
      name,
      since.filter((one) => metadataLevelOf(one) <= metadataLevel).length,
    ]),
  );

/** @throws TerseError */
export function parseFeature(input: string): readonly [name: string, level: number] {
  const failure = (reason: string) => new TerseError(`Can't parse feature=level string ${input}: ${reason}.`);
  const equals = input.indexOf('=');
  if (equals < 0) throw failure('equals sign not found');
  const level = input.slice(equals + 1).trim();
  if (!/^[+-]?\d+$/.test(level) || Math.abs(Number(level)) >= 2 ** 15)
    throw failure(`unable to parse ${level} as a short`);
  return [input.slice(0, equals).trim(), Number(level)];
}

/** @throws TerseError, JavaError  unless Kafka has the feature and the level. */
export function checkFeature([name, level]: readonly [string, number]): void {
  if (name === METADATA_VERSION) {
    if (metadataVersions[level - LEVEL_MIN] === undefined)
      throw new TerseError(`Unknown metadata.version ${level}`);
    return;
  }
  const since = features.get(name);
  if (since === undefined) throw new TerseError(`Unknown feature: ${name}`);
  if (level < 0 || level > since.length) throw illegal(`No feature:${name} with feature level ${level}`);
}

function dependenciesText([name, level]: readonly [string, number]): string {
  checkFeature([name, level]);
  if (name === METADATA_VERSION) return `${name}=${level} (${levelText(name, level)}) has no dependencies.\n`;
  return name === ELIGIBLE_LEADERS && level === 1
    ? `${name}=1 requires:\n    ${METADATA_VERSION}=${metadataLevelOf('4.0-IV1')} (4.0-IV1)\n`
    : `${name}=${level} has no dependencies.\n`;
}

const mappingOptions: OptionTable = {
  'release-version': text('version', 'A Kafka release, such as 4.1 or 4.1-IV0; default: the latest'),
  r: text('version', '', { means: 'release-version' }),
};

/** Shared by `kafka-features` and `kafka-storage`. */
export const featureLookupParts: Readonly<Record<string, Subcommand>> = {
  'version-mapping': {
    about: 'Print the feature levels of a Kafka release',
    options: mappingOptions,
    required: [],
    rejectsArguments: true,
    run: (options, terminal) =>
      exitCodeOf(terminal, () => {
        const version = options.text('release-version') ?? LATEST_VERSION;
        const level = metadataLevelOf(version);
        const others = [...defaultLevels(level)].map(([name, own]) => `${name}=${own}\n`);
        return terminal.print(`${METADATA_VERSION}=${level} (${version})\n${others.join('')}`);
      }),
  },
  'feature-dependencies': {
    about: 'Print what a feature level requires in Kafka',
    options: {
      feature: text('name=level', 'REQUIRED: a feature and its level; may be repeated'),
      f: text('name=level', '', { means: 'feature' }),
    },
    required: ['feature'],
    rejectsArguments: true,
    run: (options, terminal) =>
      exitCodeOf(terminal, async () => {
        for (const input of options.texts('feature'))
          await terminal.print(dependenciesText(parseFeature(input)));
      }),
  },
};
