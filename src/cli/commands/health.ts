/** `pyralog health`: a health check for containers; the exit code reports whether a broker is healthy. */

import { promises as dns } from 'node:dns';
import { isIP } from 'node:net';
import type { Argv } from 'yargs';
import { addressText } from '../../../protocol';
import { requestReport } from '../../client/admin/reports';
import { Cluster, type ClusterView, parseBootstrap } from '../../client/cluster';
import type { Address } from '../../client/connection';
import { AuthenticationError } from '../../client/errors';
import { checkAdvertisedAddress } from '../../client/status/advertised-address';
import type { Problem } from '../../client/status/problem-lines';
import { HEALTH_CLIENT_ID } from '../../config/health-client';
import type { MemoryReport } from '../../config/memory-limits';
import type { PartitionProblem } from '../../metadata/availability';
import { counted } from '../../text/counted';
import { printable } from '../../text/printable';
import { jsonText, tableText, tell, write } from './output';
import { problemRows, problemsOf } from './partition-problems';
import { protectionOf, type SecurityArguments, withSecurityOptions } from './security-options';
import { BOOTSTRAP_VARIABLE } from './session';

interface HealthArguments extends SecurityArguments {
  readonly bootstrap: string | undefined;
  readonly host: string | undefined;
  readonly port: number | undefined;
  readonly timeout: number;
  readonly memory: boolean;
  readonly json: boolean;
}

/** The caller may give the whole check little time: a probe of Kubernetes has one second by default. */
const ADDRESS_TIMEOUT_MS_MIN = 200;
const ADDRESS_TIMEOUT_MS_MAX = 1_000;
const NAME_SERVER_TIMEOUT_MS = 300;

/** The advertised address gets twice the time in which the broker has just responded, within these limits. */
export const addressTimeoutMs = (answerMs: number): number =>
  Math.min(Math.max(Math.round(2 * answerMs), ADDRESS_TIMEOUT_MS_MIN), ADDRESS_TIMEOUT_MS_MAX);

export function healthCommand(command: Argv): Argv {
  return withSecurityOptions(command)
    .option('bootstrap', {
      alias: ['b', 'bootstrap-server'],
      type: 'string',
      describe: 'The broker as host:port; only the first of a list is checked',
      defaultDescription: `$${BOOTSTRAP_VARIABLE}`,
    })
    .option('host', { type: 'string', describe: 'Address of the broker', defaultDescription: 'localhost' })
    .option('port', { type: 'number', describe: 'Client port of the broker', defaultDescription: '9092' })
    .conflicts('bootstrap', ['host', 'port'])
    .option('timeout', { type: 'number', default: 2_000, describe: 'Request timeout in milliseconds' })
    .option('memory', {
      type: 'boolean',
      default: false,
      describe: 'Print the use and limit of each table in memory',
    })
    .option('json', { type: 'boolean', default: false, describe: 'Print JSON' }) as Argv;
}

/** Empty if the option is not a valid list of addresses. */
function addressesOf({ bootstrap, host, port }: HealthArguments): readonly Address[] {
  const isNamed = host !== undefined || port !== undefined;
  const text = bootstrap ?? (isNamed ? undefined : process.env[BOOTSTRAP_VARIABLE]);
  if (text) return parseBootstrap(text) ?? [];
  return [{ host: host ?? 'localhost', port: port ?? 9092 }];
}

/**
 * Healthy: the broker responds to ApiVersions and Metadata, its disk works, and every partition in its metadata has a
 * leader. A full disk, other problems of partitions, memory that is nearly used up, and a wrong advertised address are
 * reported but do not fail the check: a restart of this broker would not solve them.
 */
export async function runHealth(argv: HealthArguments): Promise<void> {
  const { json, timeout: timeoutMs } = argv;
  // Trying the others would report a broker that is down as healthy.
  const [address = null, ...unchecked] = addressesOf(argv);
  if (address === null || address.port < 1 || address.port > 65_535) {
    const wrong =
      address === null
        ? `--bootstrap ${argv.bootstrap ?? process.env[BOOTSTRAP_VARIABLE]}: expected host:port`
        : `--port ${address.port}: expected a whole number from 1 to 65535`;
    tell(`pyralog: ${wrong}\n`);
    process.exitCode = 1;
    return;
  }
  const { host, port } = address;
  const at = addressText(address);
  let cluster: Cluster | null = null;
  const startMs = performance.now();
  let problem: string | null = null;
  let leaderless = 0;
  let partitionProblems: readonly PartitionProblem[] = [];
  let memory: MemoryReport | null = null;
  let respondedMs: number | null = null;
  let addressProblem: Problem | null = null;
  try {
    const protection = await protectionOf(argv, [address]);
    cluster = new Cluster({ ...protection, bootstrap: [address], clientId: HEALTH_CLIENT_ID, timeoutMs });
    const view = await cluster.describe(null);
    respondedMs = performance.now();
    partitionProblems = await problemsOf(cluster, view);
    memory = (await requestReport(cluster, null, 'memory', {})) ?? null;
    for (const { partitions } of view.topics)
      leaderless += partitions.filter(({ leaderId }) => leaderId < 0).length;
    if (leaderless > 0)
      problem = `${counted(leaderless, 'partition')} ${leaderless === 1 ? 'has' : 'have'} no leader`;
    const disk = await requestReport(cluster, null, 'disk', {});
    if (disk && disk.remedy !== 'space') problem = printable(disk.message);
    addressProblem = await addressProblemOf(cluster, view, respondedMs - startMs);
  } catch (error) {
    if (error instanceof AuthenticationError) problem = error.words;
    else problem = error instanceof Error ? error.message : String(error);
  } finally {
    cluster?.close();
  }
  const answerMs = Math.round((respondedMs ?? performance.now()) - startMs);
  if (json)
    await write(
      jsonText({
        healthy: problem === null,
        host,
        port,
        answerMs,
        problem,
        partitionProblems,
        memory,
        ...(addressProblem && { addressProblem }),
      }),
    );
  else if (problem === null) await write(`${at} is healthy, responded in ${answerMs} ms\n`);
  else tell(`pyralog: ${at}: ${problem}\n`);
  if (!json && respondedMs === null && unchecked.length > 0)
    tell(
      'Only the first broker of the list is checked. For the whole cluster, run: pyralog cluster status\n',
    );
  for (const [topic, partitions, effect, message] of json ? [] : problemRows(partitionProblems))
    tell(`${printable(`${topic} [${partitions}]: ${effect}: ${message}`)}\n`);
  if (!json && addressProblem !== null)
    tell(`warning: ${printable(`${addressProblem.cause} ${addressProblem.remedy}`)}\n`);
  if (!json && respondedMs !== null) await printMemory(memory, argv.memory);
  process.exitCode = problem === null ? 0 : 1;
}

/** null also if the check fails, because it must not decide whether the broker is healthy. */
async function addressProblemOf(
  cluster: Cluster,
  { brokers }: ClusterView,
  answerMs: number,
): Promise<Problem | null> {
  const timeoutMs = Math.min(cluster.timeoutMs, addressTimeoutMs(answerMs));
  try {
    const connection = await cluster.any();
    const wrong = await checkAdvertisedAddress(cluster, connection, brokers, timeoutMs, isQuickToResolve);
    return wrong?.problem ?? null;
  } catch {
    return null;
  }
}

/**
 * The system's lookup cannot be cancelled, and a process cannot exit before it has ended. With a silent name server, a
 * health check would then exceed its time. This query can be cancelled; any response to it will do.
 */
async function isQuickToResolve(host: string): Promise<boolean> {
  if (host === 'localhost' || isIP(host) !== 0) return true;
  const resolver = new dns.Resolver();
  resolver.setServers(dns.getServers());
  const timer = setTimeout(() => resolver.cancel(), NAME_SERVER_TIMEOUT_MS);
  const code = await resolver.resolve4(host).catch((error: NodeJS.ErrnoException) => error.code);
  clearTimeout(timer);
  return code !== 'ECANCELLED' && code !== 'ETIMEOUT';
}

async function printMemory(memory: MemoryReport | null, withTables: boolean): Promise<void> {
  for (const warning of memory?.warnings ?? []) tell(`warning: ${printable(warning)}\n`);
  if (!withTables) return;
  if (memory === null)
    return tell('The memory report needs Describe on the cluster, and a broker of Pyralog.\n');
  const rows = memory.tables.map((one) => [
    one.name,
    one.usedBytes,
    one.limitBytes,
    one.refusals,
    one.expiredEarly,
  ]);
  await write(tableText(['TABLE', 'USED BYTES', 'LIMIT BYTES', 'REFUSALS', 'EXPIRED EARLY'], rows));
}
