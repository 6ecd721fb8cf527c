/** `--env`: reads the container's environment and files as the Kafka images do. */
import { spawnSync } from 'node:child_process';
import { accessSync, constants, readFileSync, statSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { dirname, resolve } from 'node:path';
import { withDefaultAddresses } from '../../config/environment/addresses';
import { dialects, type Environment, isDialect, readEnvironment } from '../../config/environment/environment';
import { isVolume } from '../../data-dir/default-directory';
import { namesIn, storeDirectory } from '../../launch/directory-contents';
import type { Logger } from '../../telemetry/logger';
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
  const variables = Object.entries(env).filter((pair): pair is [string, string] => pair[1] !== undefined);
  const overrides = (pattern: RegExp): boolean => override.some((text) => pattern.test(text));
  const sources = {
    variables: new Map(variables),
    hasOwnAddresses:
      (port ?? nodes ?? processes) !== undefined ||
      overrides(/^\s*(?:(?:advertised\.)?listeners|controller\.quorum\.[\w.]+)\s*=/),
    file: fileOrNull,
    isVolume,
    canWrite: (directory: string) => unwritable(directory) === null,
    namesIn,
    storeOf: storeDirectory,
    run: outputOf,
    findHost,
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

/** The nearest existing path of a directory and the error for it; null if this user may write there. */
function unwritable(directory: string): { readonly path: string; readonly code: string | undefined } | null {
  let path = resolve(directory);
  try {
    while (statSync(path, { throwIfNoEntry: false }) === undefined) path = dirname(path);
    accessSync(path, constants.W_OK);
    return null;
  } catch (error) {
    return { path, code: (error as NodeJS.ErrnoException).code };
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

/** Settings are read synchronously, and Node has no synchronous resolver. */
function findHost(names: readonly string[], timeoutMs: number): string | null {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    for (const name of names) {
      const { error, status } = spawnSync('getent', ['ahostsv4', name], {
        stdio: 'ignore',
        timeout: LOOKUP_MS_MAX,
      });
      if (status === 0) return name;
      if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') return null;
    }
    if (performance.now() >= deadlineMs) return null;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LOOKUP_PAUSE_MS);
  }
}

const LOOKUP_MS_MAX = 1_000;
const LOOKUP_PAUSE_MS = 200;

function fileOrNull(path: string): Uint8Array | null {
  try {
    return statSync(path).isFile() ? readFileSync(path) : null;
  } catch (error) {
    // ENOTDIR: a parent in the path is a file.
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return null;
    throw error;
  }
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
