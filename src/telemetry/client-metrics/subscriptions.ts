/** Resolves the cluster's client metrics subscriptions for one client. */
import { listElements } from '../../config/keys';
import type { Wanted } from './client-metrics';

const INTERVAL_MS_DEFAULT = 300_000;
const ALL = '*';

/** Settings of a subscription by name. */
export type Subscription = ReadonlyMap<string, string>;

/**
 * @param matches  Whether a whole text matches a regular expression of an operator.
 */
export function wantedOf(
  subscriptions: Iterable<Subscription>,
  properties: ReadonlyMap<string, string>,
  matches: (expression: string, text: string, property: string) => boolean,
): Wanted {
  const metrics = new Set<string>();
  let intervalMs = INTERVAL_MS_DEFAULT;
  for (const settings of subscriptions) {
    // As in Kafka, the last pattern for a property replaces earlier ones.
    const patterns = new Map(
      listElements(settings.get('match') ?? '').map(
        (element) => element.split('=').map((part) => part.trim()) as [string, string],
      ),
    );
    const isMeant = [...patterns].every(([name, expression]) =>
      matches(expression, properties.get(name) ?? '', name),
    );
    if (!isMeant) continue;
    for (const name of listElements(settings.get('metrics') ?? '')) metrics.add(name);
    intervalMs = Math.min(intervalMs, Number(settings.get('interval.ms') ?? INTERVAL_MS_DEFAULT));
  }
  return { metrics: metrics.has(ALL) ? [ALL] : [...metrics].sort(), intervalMs };
}

export const isWanted = ({ metrics }: Wanted, name: string): boolean =>
  metrics.some((prefix) => prefix === ALL || name.startsWith(prefix));
