/** Builds and runs the load generator, a Go program in tests/bench/load. */
import { join } from 'node:path';
import { isInstalled, runOk } from '../../compat-tests/process';
import { certificatePath } from '../support/certificates';
import { type Brokers, cache, UsageError } from './brokers';
import type { Scenario } from './scenarios';
import type { Figures } from './turns';

export const GENERATOR = join(cache, 'load');
const TIMEOUT_MS = 120_000;
/** A node accepts connections before its cluster has formed, which can take long on a busy machine. */
const CONNECT_TIMEOUT = ['--connect-timeout', '60s'];

/** Compiles the Go module in `source`. The first time, Go downloads its dependencies. */
export async function buildGo(source: string, output: string): Promise<void> {
  if (!isInstalled('go'))
    throw new UsageError(`The load generator in ${source} needs Go 1.27 or newer, but go is not on the PATH`);
  await runOk('go', ['build', '-o', output, '.'], { cwd: source, timeoutMs: 600_000 });
}

export const buildGenerator = (): Promise<void> => buildGo('tests/bench/load', GENERATOR);

/** Its commands have different names for the same figure. */
const names: Readonly<Record<string, string>> = {
  broker_cpu_s_per_gb: 'cpu_s_per_gb',
  ack_p50_ms: 'p50_ms',
  ack_p99_ms: 'p99_ms',
  'ack_p99.9_ms': 'p99.9_ms',
  end_txn_p50_ms: 'p50_ms',
  end_txn_p99_ms: 'p99_ms',
  'end_txn_p99.9_ms': 'p99.9_ms',
};

/** Runs one of its commands against `brokers`. @throws Error  also when it found lost or wrong records. */
export async function report(
  command: readonly string[],
  { addresses, pids }: Pick<Brokers, 'addresses' | 'pids'>,
  timeoutMs = TIMEOUT_MS,
): Promise<Readonly<Record<string, unknown>>> {
  const watched = pids.length === 0 ? [] : ['--broker-pid', pids.join()];
  const args = [...command, '--brokers', addresses, '--json', ...CONNECT_TIMEOUT, ...watched];
  return JSON.parse(await runOk(GENERATOR, args, { timeoutMs })) as Record<string, unknown>;
}

/** Like `report`, but returns numbers only. */
export async function generate(
  command: readonly string[],
  brokers: Pick<Brokers, 'addresses' | 'pids'>,
  timeoutMs = TIMEOUT_MS,
): Promise<Figures> {
  const figures: Record<string, number> = {};
  for (const [name, value] of Object.entries(await report(command, brokers, timeoutMs))) {
    if (typeof value === 'number') figures[names[name] ?? name] = value;
  }
  return figures;
}

/** One turn of a scenario against running brokers. */
export async function turn(
  { load, hasTls }: Scenario,
  brokers: Pick<Brokers, 'addresses' | 'pids' | 'tlsAddress'>,
  seconds: number,
): Promise<Figures> {
  if (typeof load === 'function') return load(brokers.addresses, seconds, brokers.pids);
  // These loads end when everything has been read or compacted.
  const isTimed = !['raw-fetch', 'consume', 'compaction'].includes(load[0]!);
  const tls = hasTls ? ['--tls-broker', brokers.tlsAddress!, '--tls-ca', certificatePath('ca')] : [];
  return generate([...load, ...tls, ...(isTimed ? ['--duration', `${seconds}s`] : [])], brokers);
}
