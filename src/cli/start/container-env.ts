/** `--env`: reads the container's environment and files as the Kafka images do. */
import { spawnSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { IMAGE_ADDRESS } from '../../config/environment/apache';
import { dialects, type Environment, isDialect, readEnvironment } from '../../config/environment/environment';
import type { Logger } from '../../telemetry/logger';
import { type StartArguments, UsageError } from './arguments';

/** null without `--env`: settings come from elsewhere. @throws UsageError */
export function containerSettings(
  { config, env: name, port }: StartArguments,
  env: NodeJS.ProcessEnv,
  logger: Logger,
): Environment | null {
  if (name === undefined) return null;
  if (name !== '' && !isDialect(name))
    throw new UsageError(`--env ${name}: expected ${Object.keys(dialects).join(', ')}, or no value`);
  if (config !== undefined)
    throw new UsageError(`${config} cannot be combined with --env: use a properties file or the environment`);
  const variables = Object.entries(env).filter((pair): pair is [string, string] => pair[1] !== undefined);
  const environment = readEnvironment(
    { variables: new Map(variables), file: fileOrNull, isVolume, run: outputOf },
    name === '' ? null : name,
  );
  const { dialect, problems, unknown, warnings } = environment;
  logger.info(`Reading settings from the environment, with the conventions of the ${dialect} image`);
  for (const warning of warnings) logger.warn(warning);
  if (unknown.length > 0) logger.warn(`Ignoring variables that match no setting: ${unknown.join(', ')}`);
  if (problems.length > 0) throw new UsageError(problems.join('\n'));
  const settings = new Map(environment.settings);
  const key = 'advertised.listeners';
  // With a different port, advertise the address that each client connected to.
  if (port !== undefined && settings.get(key) === IMAGE_ADDRESS && !environment.variableOf.has(key))
    settings.delete(key);
  return { ...environment, settings };
}

function fileOrNull(path: string): Uint8Array | null {
  try {
    return statSync(path).isFile() ? readFileSync(path) : null;
  } catch (error) {
    // ENOTDIR: a parent in the path is a file.
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return null;
    throw error;
  }
}

/** Images have a directory at every possible mount point, so only the system knows whether a volume is mounted. */
function isVolume(path: string): boolean {
  const mounts = String(fileOrNull('/proc/self/mountinfo') ?? '').split('\n');
  return mounts.some((line) => line.split(' ')[4] === path);
}

/** The command may hold secrets, so errors do not repeat it. */
function outputOf(command: string): string {
  const { error, signal, status, stdout } = spawnSync('/bin/sh', ['-c', command], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
    timeout: COMMAND_MS_MAX,
  });
  if (status === 0) return stdout.trim();
  throw new Error(
    status === null ? `${(error as NodeJS.ErrnoException)?.code ?? signal}` : `exit code ${status}`,
  );
}

const COMMAND_MS_MAX = 10_000;

/** Scripts and test containers wait for one of these Kafka messages in the log. */
export const kafkaStartupMessages = (nodeId: number): string =>
  [
    `Kafka-compatible startup messages: [KafkaServer id=${nodeId}] started (kafka.server.KafkaServer)`,
    'Kafka Server started (kafka.server.KafkaRaftServer)',
    'Transitioning from RECOVERY to RUNNING',
  ].join('; ');
