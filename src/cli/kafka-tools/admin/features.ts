/** `kafka-features`: describes, upgrades and downgrades feature levels. */

import { describeFeatures, UpgradeType, updateFeatures } from '../../../client/admin/features';
import type { Cluster } from '../../../client/cluster';
import { sentenceOf, TerseError } from '../java/errors';
import { adminPart, isRequestError, serverOrControllerOptions, withAdmin } from '../shell/admin';
import { duplicatesOf } from '../shell/input-files';
import { flag, type OptionTable, type ParsedOptions, text, whole } from '../shell/options';
import type { Subcommand, ToolOfParts } from '../shell/subcommands';
import { logLine, type Terminal } from '../shell/terminal';
import {
  defaultLevels,
  featureLookupParts,
  levelText,
  METADATA_VERSION,
  metadataLevelOf,
  parseFeature,
} from './feature-levels';

type Operation = 'upgrade' | 'downgrade' | 'disable';

const dryRun = { 'dry-run': flag('Validate the change without applying it') };
const unsafe = { unsafe: flag('Proceed even if metadata may be lost') };
const levelOptions = {
  ...dryRun,
  feature: text('name=level', 'A feature and its new level; may be repeated'),
  'release-version': text('version', 'Set all features to their levels in a Kafka release, such as 4.4'),
  metadata: text('version', 'Deprecated: the new metadata.version, such as 4.4-IV2'),
};

const updatePart = (operation: Operation, about: string, options: OptionTable): Subcommand =>
  adminPart(about, options, [], async (parsed, terminal) => {
    const levels = await levelsOf(operation, parsed, terminal);
    await withAdmin(parsed, terminal, 'updateFeatures', (cluster) =>
      update(cluster, operation, levels, parsed, terminal),
    );
  });

export const featuresTool: ToolOfParts = {
  about: 'This tool manages feature flags in Kafka.',
  common: serverOrControllerOptions,
  parts: {
    describe: adminPart(
      'Print the supported and finalized levels',
      { 'node-id': whole('id', 'The node to ask; default: any') },
      [],
      describe,
    ),
    upgrade: updatePart('upgrade', 'Raise feature levels', levelOptions),
    downgrade: updatePart('downgrade', 'Lower feature levels', { ...levelOptions, ...unsafe }),
    disable: updatePart('disable', 'Lower features to level 0', {
      ...dryRun,
      ...unsafe,
      feature: text('name', 'A feature to disable; may be repeated'),
    }),
    ...featureLookupParts,
  },
};

async function describe(options: ParsedOptions, terminal: Terminal): Promise<void> {
  const nodeId = options.whole('node-id');
  if (nodeId !== null && nodeId < 0) throw new TerseError(`Invalid node id ${nodeId}: must be non-negative.`);
  const { epoch, features } = await withAdmin(options, terminal, 'describeFeatures', async (cluster) =>
    describeFeatures(await (nodeId === null ? cluster.any() : cluster.broker(nodeId))),
  );
  const sorted = features.toSorted((left, right) => (left.name < right.name ? -1 : 1));
  for (const { level, maxVersion, minVersion, name } of sorted) {
    const [min, max, finalized] = [minVersion, maxVersion, level].map((one) =>
      levelText(name, one).padEnd(15),
    );
    await terminal.print(
      `Feature: ${name.padEnd(40)}  SupportedMinVersion: ${min}  SupportedMaxVersion: ${max}` +
        `  FinalizedVersionLevel: ${finalized}  Epoch: ${epoch < 0 ? '-' : epoch}\n`,
    );
  }
}

/** @throws TerseError */
async function levelsOf(
  operation: Operation,
  options: ParsedOptions,
  terminal: Terminal,
): Promise<Map<string, number>> {
  const [release, metadata] = [options.text('release-version'), options.text('metadata')];
  if (release !== null) {
    if (metadata !== null || options.has('feature'))
      throw new TerseError('Can not specify `release-version` with other feature flags.');
    const level = metadataLevelOf(release);
    const others = [...defaultLevels(level)].filter(([, own]) => operation !== 'upgrade' || own > 0);
    return new Map([[METADATA_VERSION, level], ...others]);
  }
  if (metadata !== null)
    await terminal.print(' `metadata` flag is deprecated and may be removed in a future release.\n');
  const levels = [
    ...(metadata === null ? [] : [[METADATA_VERSION, metadataLevelOf(metadata)] as const]),
    ...options
      .texts('feature')
      .map((input) => (operation === 'disable' ? ([input, 0] as const) : parseFeature(input))),
  ];
  const [duplicate] = duplicatesOf(levels.map(([name]) => name));
  if (duplicate !== undefined) throw new TerseError(`Feature ${duplicate} was specified more than once.`);
  if (levels.length === 0) throw new TerseError(`You must specify at least one feature to ${operation}`);
  return new Map(levels);
}

async function update(
  cluster: Cluster,
  operation: Operation,
  levels: Map<string, number>,
  options: ParsedOptions,
  terminal: Terminal,
): Promise<void> {
  if (options.has('release-version')) await dropUnsupported(cluster, levels, terminal);
  const isDryRun = options.has('dry-run');
  const downgradeType = options.has('unsafe') ? UpgradeType.unsafeDowngrade : UpgradeType.safeDowngrade;
  const type = operation === 'upgrade' ? UpgradeType.upgrade : downgradeType;
  const failure = await cluster
    .retrying(() => updateFeatures(cluster, levels, type, isDryRun))
    .then(
      () => null,
      (error: unknown) => {
        if (!isRequestError(error)) throw error;
        return sentenceOf(error);
      },
    );
  for (const name of [...levels.keys()].sort()) {
    const target = operation === 'disable' ? '' : ` to ${levels.get(name)}`;
    await terminal.print(
      failure === null
        ? `${name} ${isDryRun ? 'can be' : 'was'} ${operation}d${target}.\n`
        : `${isDryRun ? 'Can' : 'Could'} not ${operation} ${name}${target}. ${failure}\n`,
    );
  }
  if (failure !== null) throw new TerseError(`${levels.size} out of ${levels.size} operation(s) failed.`);
}

/** A Kafka release includes features that Pyralog has no use for. With them the whole update would be rejected. */
async function dropUnsupported(
  cluster: Cluster,
  levels: Map<string, number>,
  terminal: Terminal,
): Promise<void> {
  const { features } = await describeFeatures(await cluster.any());
  for (const name of levels.keys()) {
    if (name === METADATA_VERSION || features.some((feature) => feature.name === name)) continue;
    levels.delete(name);
    terminal.tell(
      logLine(
        'WARN',
        `Skipping ${name}: the cluster does not have this feature`,
        'org.apache.kafka.tools.FeatureCommand',
      ),
    );
  }
}
