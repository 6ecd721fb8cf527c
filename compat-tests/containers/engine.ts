import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { includeLog } from '../problems';
import { isInstalled, run, runOk } from '../process';

/** The image under test. A module of testcontainers reads from the tag which version of Kafka it has. */
export const IMAGE = 'localhost/pyralog-compat:7.9.0';

/** Both take the same words. podman builds images without a service. */
export const engine = (): string => (isInstalled('podman') ? 'podman' : 'docker');

/** Compose is a program of its own or a plugin of Docker. */
export const composeArgs = (): readonly [string, ...string[]] =>
  isInstalled('docker-compose') ? ['docker-compose'] : ['docker', 'compose'];

/**
 * Builds the image as README.md says. Where the registries have certificates of their own, the build gets them.
 * With KEEP_IMAGE=1, the image of the last run is used.
 */
export async function buildImage(name = IMAGE, folder = '.', options: readonly string[] = []): Promise<void> {
  if (process.env.KEEP_IMAGE === '1' && name === IMAGE) return;
  const certificates = process.env.NODE_EXTRA_CA_CERTS;
  const secret = certificates === undefined ? [] : ['--secret', `id=certificates,src=${certificates}`];
  // The format of Docker has health checks.
  const format = engine() === 'podman' ? ['--format', 'docker'] : [];
  await container('build', ...format, ...secret, ...options, '-t', name, folder);
}

/** Runs a command of the engine; returns what it prints. */
export function container(...args: readonly string[]): Promise<string> {
  return runOk(engine(), args, { timeoutMs: 600_000 });
}

/** The same for a command that may fail. */
export const tryContainer = (...args: readonly string[]) => run(engine(), args, { timeoutMs: 60_000 });

/** Removes a container, and keeps its log for the suite's check of problems. */
export async function removeContainer(id: string): Promise<void> {
  const { stderr, stdout } = await tryContainer('logs', id);
  includeLog(() => `${stdout}\n${stderr}`);
  await tryContainer('rm', '-f', '-v', id);
}

/**
 * podman leaves the times of health checks to systemd. Where that is missing, this runs the checks of the containers
 * that Compose has started, until `done` settles.
 */
export async function checkHealthUntil(done: Promise<unknown>): Promise<void> {
  if (engine() !== 'podman' || existsSync('/run/systemd/system')) return;
  let isDone = false;
  const end = (): void => {
    isDone = true;
  };
  done.then(end, end);
  while (!isDone) {
    const filters = ['--filter', 'health=starting', '--filter', 'label=com.docker.compose.project'];
    const { stdout } = await tryContainer('ps', '--quiet', ...filters);
    const ids = stdout.split('\n').filter((id) => id !== '');
    await Promise.all(ids.map((id) => tryContainer('healthcheck', 'run', id)));
    await delay(500);
  }
}
