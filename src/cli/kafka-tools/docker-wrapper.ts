/**
 * `kafka-run-class kafka.docker.KafkaDockerWrapper setup`: writes the settings of a container to a properties file.
 * Unlike Kafka's, it leaves the storage unformatted, so that a script can still format it with its own users.
 */
import { writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isAlwaysRefusedEmpty } from '../../config/empty-values';
import { MOUNTED_FILE } from '../../config/environment/apache';
import { hasData } from '../../config/environment/data-location';
import { dialects, type Environment, isDialect, readEnvironment } from '../../config/environment/environment';
import {
  GENERATED_MARK,
  GENERATED_VARIABLE,
  isGenerated,
  originalOf,
} from '../../config/environment/generated-file';
import { detectService } from '../../config/environment/services';
import { type ContainerSources, settingOf } from '../../config/environment/variables';
import { DEFAULT_ADMIN_PORT } from '../../config/setting-layers';
import { containerSources } from '../../data-dir/container-sources';
import { defaultDirectory } from '../../data-dir/default-directory';
import { propertyValue } from '../../text/property-value';
import { OptionError, type ParsedOptions, text } from './shell/options';
import type { ToolOfParts } from './shell/subcommands';
import type { Terminal } from './shell/terminal';

export const dockerWrapperTool: ToolOfParts = {
  about: "The setup step of Apache's image.",
  parts: {
    setup: {
      about: "Write the container's settings to a properties file",
      options: {
        'default-configs-dir': text('folder', 'Has no effect'),
        'mounted-configs-dir': text('folder', `Must be ${dirname(MOUNTED_FILE)}`),
        'final-configs-dir': text('folder', 'Where to write server.properties'),
        file: text('file', 'The file to write instead'),
      },
      required: [],
      rejectsArguments: true,
      run: async (options, terminal) => setup(targetOf(options), terminal),
    },
  },
};

function targetOf(options: ParsedOptions): string {
  const [mounted, folder, file] = ['mounted-configs-dir', 'final-configs-dir', 'file'].map((name) =>
    options.text(name),
  );
  if (mounted && resolve(mounted) !== dirname(MOUNTED_FILE))
    throw new OptionError(`argument --mounted-configs-dir: only ${dirname(MOUNTED_FILE)} is supported`);
  if (!file && !folder) throw new OptionError('argument --final-configs-dir is required');
  return resolve(file || join(folder!, 'server.properties'));
}

function setup(path: string, terminal: Terminal): number {
  const sources = containerSources({ ...process.env, [GENERATED_VARIABLE]: undefined });
  // A registry or a proxy reads its variables even if it is started with a file.
  if (detectService(sources.variables).service !== null) return 0;
  // The image's entry point sets this for `start --env IMAGE`.
  const image = sources.variables.get('PYRALOG_GENERATED_FOR') ?? '';
  const environment = readEnvironment(sources, isDialect(image) ? image : null);
  for (const warning of environment.warnings) terminal.tell(`Warning: ${warning}\n`);
  for (const problem of environment.problems) terminal.tell(`${problem}\n`);
  if (environment.problems.length > 0) return 1;
  const obstacle = obstacleTo(path, sources);
  if (obstacle !== null) {
    // The image's own last step reads the variables too. Any other might start a broker without its security settings.
    const isOptional = sources.variables.get('PYRALOG_GENERATED_OPTIONAL') === 'true';
    terminal.tell(
      `${isOptional ? 'Warning' : 'Error'}: the variables are not written to ${path}, because ${obstacle}\n`,
    );
    return isOptional ? 0 : 1;
  }
  const original = isGenerated(sources, path) ? null : sources.file(path);
  if (original !== null) writeFileSync(originalOf(path), original);
  const lines = [...settingsFor(environment, sources)].map(
    ([key, value]) => `${key}=${propertyValue(value)}`,
  );
  writeFileSync(path, [GENERATED_MARK, ...lines, ''].join('\n'));
  return 0;
}

function obstacleTo(path: string, { canWrite, isVolume }: ContainerSources): string | null {
  const written = [path, originalOf(path)];
  const mounted = written.find(isVolume);
  if (mounted !== undefined) return `that would replace the mounted file ${mounted}`;
  return written.every((one) => canWrite?.(one)) ? null : 'it or its folder is read-only';
}

/** A broker that is started with the file alone must behave as one that reads the variables, and refuse the same. */
function settingsFor(environment: Environment, sources: ContainerSources): ReadonlyMap<string, string> {
  const { dialect, emptyVariables, unknownVariables, variableOf } = environment;
  const { prefix } = dialects[dialect];
  const settings = new Map<string, string>([['admin.port', DEFAULT_ADMIN_PORT]]);
  for (const [variable, value] of unknownVariables)
    if (variable.startsWith(prefix) && value !== '')
      settings.set(settingOf(variable.slice(prefix.length)), value);
  for (const key of emptyVariables.keys()) if (isAlwaysRefusedEmpty(key)) settings.set(key, '');
  for (const [key, value] of environment.settings) settings.set(key, value);
  // A broker that was started with a file without `log.dirs` has its data in the default directory of files.
  const isOpen =
    !variableOf.has('log.dirs') && !settings.has('log.dir') && !hasData(sources, settings.get('log.dirs')!);
  if (isOpen && hasData(sources, defaultDirectory())) settings.set('log.dirs', resolve(defaultDirectory()));
  return settings;
}
