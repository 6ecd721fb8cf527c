/** Turns the feature and quorum options of `kafka-storage format` into settings for the first start. */
import { INITIAL_FEATURES, selectableFeatures } from '../../config/initial-features';
import { listElements } from '../../config/keys';
import { INITIAL_CONTROLLERS, parseInitialControllers } from '../../config/quorum';
import {
  checkFeature,
  defaultLevels,
  LATEST_VERSION,
  METADATA_VERSION,
  metadataLevelOf,
  parseFeature,
} from './admin/feature-levels';
import { TerseError } from './java/errors';
import type { Settings } from './shell/connect';
import type { ParsedOptions } from './shell/options';

/** Reports a part of an option that does not apply. */
type Warn = (message: string) => void;

/** Returns lines of a properties file. @throws TerseError, JavaError */
export function featureSettings(options: ParsedOptions, warn: Warn): string[] {
  const requested = new Map(options.texts('feature').map(parseFeature));
  for (const feature of requested) checkFeature(feature);
  const release = options.text('release-version');
  if (release !== null && requested.has(METADATA_VERSION))
    throw new TerseError(`Use only one of --release-version and --feature ${METADATA_VERSION}.`);
  const metadataLevel = requested.get(METADATA_VERSION) ?? metadataLevelOf(release ?? LATEST_VERSION);
  if (metadataLevel !== metadataLevelOf(LATEST_VERSION))
    warn(`${METADATA_VERSION} is always ${LATEST_VERSION}; the other features follow the requested release.`);
  for (const name of requested.keys())
    if (name !== METADATA_VERSION && !selectableFeatures.has(name)) warn(`${name} has no effect in Pyralog.`);
  const lowered = [...new Map([...defaultLevels(metadataLevel), ...requested])]
    .filter(([name, level]) => level < (selectableFeatures.get(name) ?? 0))
    .map(([name, level]) => `${name}=${level}`);
  return lowered.length === 0 ? [] : [`${INITIAL_FEATURES}=${lowered.join()}`];
}

/** Returns lines of a properties file. @throws TerseError */
export function quorumSettings(options: ParsedOptions, settings: Settings, warn: Warn): string[] {
  const [option, other] = ['standalone', 'initial-controllers', 'no-initial-controllers'].filter((name) =>
    options.has(name),
  );
  if (other !== undefined) throw new TerseError(`Use only one of --${option} and --${other}.`);
  if (option === undefined) return [];
  const list = (key: string): readonly string[] => listElements(settings.get(key) ?? '');
  const roles = list('process.roles');
  const isDynamicController =
    (roles.length === 0 || roles.includes('controller')) &&
    list('controller.quorum.voters').length === 0 &&
    list('controller.quorum.bootstrap.servers').length > 0;
  if (!isDynamicController) {
    if (option !== 'no-initial-controllers')
      warn(
        `--${option} applies only to a controller with controller.quorum.bootstrap.servers and without controller.quorum.voters.`,
      );
    return [];
  }
  const text = options.text('initial-controllers');
  if (text === null) return [`${INITIAL_CONTROLLERS}=${option === 'standalone' ? option : 'none'}`];
  const voters = listElements(text)
    .map((voter) => voter.replace(/:[\w-]{22}$/, ''))
    .join();
  if (parseInitialControllers(voters, -1) === null)
    throw new TerseError(`--${option} ${text}: expected id@host:port:directory, with each id once.`);
  warn('Each directory gets a new id at its first start; kafka-metadata-quorum describe shows it.');
  return [`${INITIAL_CONTROLLERS}=${voters}`];
}
