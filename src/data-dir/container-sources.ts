/** The variables, files and volumes of the container that this process runs in. */
import { spawnSync } from 'node:child_process';
import { accessSync, constants, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { ContainerSources } from '../config/environment/variables';
import { isVolume } from './default-directory';
import { namesIn, storeDirectory } from './location';

export function containerSources(env: NodeJS.ProcessEnv): ContainerSources {
  const variables = Object.entries(env).filter((pair): pair is [string, string] => pair[1] !== undefined);
  return {
    variables: new Map(variables),
    file: fileOrNull,
    isVolume,
    canWrite: (directory) => unwritable(directory) === null,
    namesIn,
    storeOf: storeDirectory,
    run: outputOf,
    findHost,
  };
}

/** The nearest existing path of a directory and the error for it; null if this user may write there. */
export function unwritable(
  directory: string,
): { readonly path: string; readonly code: string | undefined } | null {
  let path = resolve(directory);
  try {
    while (statSync(path, { throwIfNoEntry: false }) === undefined) path = dirname(path);
    accessSync(path, constants.W_OK);
    return null;
  } catch (error) {
    return { path, code: (error as NodeJS.ErrnoException).code };
  }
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
