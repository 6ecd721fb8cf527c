/** Tells the user which values stand in for absent retention settings, in the log and in `pyralog explain`. */
import { someOf } from '../text/counted';
import type { BrokerConfig } from './broker-config';
import { CLEANUP_POLICY, defaultRetention, HOLDS, isHold, RETENTION_TIME } from './retention-settings';
import { ownValue } from './topic-config';

export type KeptValue = { readonly cause: string; readonly remedy: string; readonly isNote?: boolean };
type Topic = { readonly name: string; readonly configs: ReadonlyMap<string, string> };

function remedies(key: string, kept: string, how: (value: string) => string, first = ''): string {
  const keeping =
    key === CLEANUP_POLICY ? `compact the data, ${how('compact')}` : `keep the data, ${first}${how(kept)}`;
  return `To ${keeping}. To delete what the default deletes, ${how(defaultRetention(key))}.`;
}

export function keptValues(config: BrokerConfig, topics: readonly Topic[]): KeptValue[] {
  // A dedicated controller has no records.
  if (config.listeners.length === 0) return [];
  const { broker, cluster, kept = [] } = config.dynamic;
  const heldBy = (key: string): string[] =>
    topics.flatMap(({ configs, name }) => (isHold(key, ownValue(key, configs, config)) ? name : [])).sort();
  const found: KeptValue[] = [];
  for (const [key, value] of kept) {
    if (broker.has(key) || cluster.has(key)) continue;
    const guessed = value === '-1' ? ', or from a guess of release 0.8.0' : '';
    const cause = `Broker ${config.nodeId} uses ${key}=${value}, which its configuration does not state. The value results from an earlier start, an import or another node${guessed}.`;
    const held = key === RETENTION_TIME && value !== '-1' ? heldBy('retention.ms') : [];
    const first =
      held.length > 0 ? `first give ${someOf(held)} the topic setting retention.ms=-1, and then ` : '';
    const setting = (text: string): string => `set ${key}=${text} on every broker`;
    found.push({ cause, remedy: remedies(key, value, setting, first) });
  }
  for (const name of Object.keys(HOLDS)) {
    // Seeds and `produce` hold the retention of topics on purpose.
    const [held, isNote] = [heldBy(name), name === 'retention.ms'];
    const cause = isNote
      ? `The records of ${someOf(held)} are kept without a time limit, because some were older than the default retention when they arrived.`
      : `The records of ${someOf(held)} are neither compacted nor deleted, because ${CLEANUP_POLICY} was removed.`;
    const altering = (text: string): string => `run \`pyralog topic alter TOPIC --set ${name}=${text}\``;
    if (held.length > 0) found.push({ cause, remedy: remedies(`log.${name}`, '-1', altering), isNote });
  }
  return found;
}
