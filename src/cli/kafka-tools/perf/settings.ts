/** Client settings and metrics of the two performance tools. */
import type { Cluster } from '../../../client/cluster';
import { JavaError } from '../java/errors';
import { awaitBroker, CONFIG_EXCEPTION, clusterOf, durationOf, type Settings } from '../shell/connect';
import { logLine, type Terminal } from '../shell/terminal';

/** @throws JavaError */
export function choiceOf<T extends string>(settings: Settings, key: string, choices: readonly T[]): T {
  const value = settings.get(key)?.trim() ?? choices[0];
  const choice = choices.find((one) => one === value?.toLowerCase());
  if (choice !== undefined) return choice;
  throw new JavaError(
    CONFIG_EXCEPTION,
    `Invalid value ${value} for configuration ${key}: String must be one of: ${choices.join(', ')}`,
  );
}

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
  const isOfConnection = (key: string): boolean =>
    /^(?:bootstrap\.servers$|client\.id$|security\.|ssl\.|sasl\.)/.test(key);
  const unused = [...settings.keys()].filter(
    (key) => !isOfConnection(key) && key !== timeoutKey && !appliedKeys.includes(key),
  );
  if (unused.length > 0)
    terminal.tell(
      logLine('WARN', `Pyralog's client does not apply these settings: ${unused.join(', ')}`, source),
    );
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
