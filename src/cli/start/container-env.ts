/** `--env`: reads the container's environment and files as the Kafka images do. */
import { networkInterfaces } from 'node:os';
import { withDefaultAddresses } from '../../config/environment/addresses';
import { dialects, type Environment, isDialect, readEnvironment } from '../../config/environment/environment';
import { containerSources, unwritable } from '../../data-dir/container-sources';
import { isVolume } from '../../data-dir/default-directory';
import type { Logger } from '../../telemetry/logger';
import { calledTool } from '../parse/kafka-tool';
import { type StartArguments, UsageError } from './arguments';

/** null without `--env`: settings come from elsewhere. @throws UsageError */
export function containerSettings(
  { config, dataDir, env: name, memory, nodes, override, port, processes }: StartArguments,
  env: NodeJS.ProcessEnv,
  logger: Logger,
): Environment | null {
  if (name === undefined) return null;
  if (name !== '' && !isDialect(name))
    throw new UsageError(`--env ${name}: expected ${Object.keys(dialects).join(', ')}, or no value`);
  if (config !== undefined)
    throw new UsageError(`${config} cannot be combined with --env: use a properties file or the environment`);
  const overrides = (pattern: RegExp): boolean => override.some((text) => pattern.test(text));
  const sources = {
    ...containerSources(env),
    hasOwnAddresses:
      (port ?? nodes ?? processes) !== undefined ||
      overrides(/^\s*(?:(?:advertised\.)?listeners|controller\.quorum\.[\w.]+)\s*=/),
  };
  const overridden = override
    .map((text) => /^\s*log\.dirs\s*=(.*)/.exec(text)?.[1]?.trim())
    .findLast(Boolean);
  const environment = readEnvironment(sources, name === '' ? null : name, dataDir ?? overridden);
  const { dialect, problems, unknown, warnings } = environment;
  logger.info(`Reading settings from the environment, with the conventions of the ${dialect} image`);
  for (const warning of warnings) logger.warn(warning);
  if (unknown.length > 0) logger.warn(`Ignoring variables that match no setting: ${unknown.join(', ')}`);
  if (problems.length > 0) throw new UsageError(problems.join('\n'));
  if (!memory && !overrides(/^\s*log\.dirs?\s*=/))
    checkVolume(dataDir ?? environment.settings.get('log.dirs') ?? environment.settings.get('log.dir')!);
  const addresses = withDefaultAddresses(environment, sources, {
    hasOwnPort: port !== undefined,
    interfaces,
  });
  if (addresses.problem !== null) throw new UsageError(addresses.problem);
  if (addresses.notice !== null) logger.info(addresses.notice);
  return { ...environment, settings: addresses.settings };
}

function interfaces(): readonly string[] {
  try {
    return Object.values(networkInterfaces()).flatMap((all = []) =>
      all.flatMap(({ cidr, family, internal }) => (family === 'IPv4' && !internal ? (cidr ?? []) : [])),
    );
  } catch {
    // Some sandboxes deny the system call.
    return [];
  }
}

/** A container engine creates a missing host directory as root, and the image does not run as root. */
function checkVolume(directory: string): void {
  const { code, path = '' } = unwritable(directory) ?? {};
  // The broker reports other errors when it opens the directory.
  if (code !== 'EACCES') return;
  const user = process.getuid?.();
  const fix = isVolume(path)
    ? `Run \`chown -R ${user} DIR\` on the host directory that is mounted at ${path}, use a named volume,`
    : 'Mount a volume at /var/lib/kafka/data and store the data there,';
  throw new UsageError(
    `Cannot write to data directory ${directory}: user ${user} may not write to ${path} (EACCES). ${fix} or run the container as root (\`user: root\` in a compose file).`,
  );
}

/** Whether this process was started as `kafka-server-start`. */
export const isCalledAsKafka = (): boolean => calledTool([process.argv0, ...process.argv.slice(1)]) !== null;

/** Scripts and test containers wait for one of these Kafka messages in the log. */
export const kafkaStartupMessages = (nodeId: number): string =>
  [
    `Kafka-compatible startup messages: [KafkaServer id=${nodeId}] started (kafka.server.KafkaServer)`,
    'Kafka Server started (kafka.server.KafkaRaftServer)',
    'Transitioning from RECOVERY to RUNNING',
  ].join('; ');
