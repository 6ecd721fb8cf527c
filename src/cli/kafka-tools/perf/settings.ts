/** Client settings and metrics of the two performance tools. */
import type { Cluster } from '../../../client/cluster';
import { JavaError } from '../java/errors';
import { warnOfUnapplied } from '../shell/client-settings';
import { awaitBroker, clusterOf, durationOf, type Settings } from '../shell/connect';
import type { Terminal } from '../shell/terminal';

export interface PerfClient {
  readonly settings: Settings;
  /** The keys that the tool applies, besides those of the connection. Others get a warning. */
  readonly appliedKeys: readonly string[];
  readonly clientId: string;
  /** The key for how long to wait for a broker, and to retry. */
  readonly timeoutKey: string;
  readonly source: string;
}

/** @throws JavaError */
export async function withPerfClient<T>(
  { appliedKeys, clientId, settings, source, timeoutKey }: PerfClient,
  terminal: Terminal,
  work: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  warnOfUnapplied(settings, [...appliedKeys, timeoutKey], terminal);
  const timeoutMs = durationOf(settings, timeoutKey, 60_000);
  const cluster = await clusterOf({
    servers: settings.get('bootstrap.servers') ?? '',
    settings,
    clientId,
    timeoutMs,
  });
  try {
    if (!(await awaitBroker(cluster, terminal, timeoutMs, source)))
      throw new JavaError(
        'org.apache.kafka.common.errors.TimeoutException',
        `No broker responded within ${timeoutMs} ms.`,
      );
    return await work(cluster);
  } finally {
    await cluster.close();
  }
}

/** The table of `--print-metrics`. */
export function metricsText(
  group: string,
  clientId: string,
  metrics: Readonly<Record<string, number>>,
): string {
  const rows = Object.entries(metrics).map(
    ([name, value]) => [`${group}:${name}:{client-id=${clientId}}`, value] as const,
  );
  const width = Math.max(...rows.map(([name]) => name.length));
  const lines = rows.map(([name, value]) => `${name.padEnd(width)} : ${value.toFixed(3)}\n`);
  return `\n${'Metric Name'.padEnd(width)}   Value\n${lines.sort().join('')}`;
}
