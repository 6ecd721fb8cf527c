/** Signs that a broker which names no quorum belongs with other brokers, and so must not found a cluster of its own. */
import { listElements } from './keys';

type Settings = ReadonlyMap<string, string>;

export const VOTERS = 'controller.quorum.voters';
const QUORUM_KEYS: readonly string[] = [VOTERS, 'controller.quorum.bootstrap.servers'];
const OFFSETS_FACTOR = 'offsets.topic.replication.factor';
const FACTOR_KEYS: readonly string[] = [
  'default.replication.factor',
  OFFSETS_FACTOR,
  'transaction.state.log.replication.factor',
];

export const SINGLE_WITHOUT_ZOOKEEPER = 'For a single broker, remove zookeeper.connect.';

/**
 * A replication factor implies at least that many brokers.
 *
 * @param usesDefault  Whether Kafka's default of 3 for offsets counts. Groups do not work with fewer brokers, so a single
 *   broker of Kafka sets 1. The default for transactions is 3 too, but many setups do not use them and leave it unchanged.
 */
export function highestFactor(
  settings: Settings,
  usesDefault: boolean,
): { readonly key: string; readonly count: number } {
  return FACTOR_KEYS.map((key) => ({
    key,
    count: Number(settings.get(key) ?? (usesDefault && key === OFFSETS_FACTOR ? 3 : 1)),
  })).reduce((highest, next) => (next.count > highest.count ? next : highest), { key: '', count: 1 });
}

/** The setting which shows that several brokers share `zookeeper.connect`; null if none does. */
export function signOfSeveral(settings: Settings, idKey: string, usesDefault: boolean): string | null {
  const shown = (key: string): string => `${key}=${settings.get(key)}`;
  const { count, key } = highestFactor(settings, usesDefault);
  if (count > 1) return `${key}=${count}`;
  if (Number(settings.get('min.insync.replicas')) > 1) return shown('min.insync.replicas');
  if (listElements(settings.get('zookeeper.connect')!).length > 1) return shown('zookeeper.connect');
  // Most single brokers are 0, 1, 101 or 1001.
  return Number(settings.get(idKey)) % 100 > 1 ? shown(idKey) : null;
}

/**
 * Why a broker without a quorum must not start; null if it is a single broker.
 *
 * @param emptyVariables  By the setting that each names.
 */
export function missingQuorum(settings: Settings, emptyVariables: Settings = new Map()): string | null {
  const remedy = `List the voters in ${VOTERS} on each broker, as ID@HOST:PORT.`;
  if (settings.get('zookeeper.connect')) {
    const sign = signOfSeveral(settings, 'broker.id', false);
    return (
      sign &&
      `${sign}: this is one of several brokers, which do not find each other through ZooKeeper. ${remedy} ${SINGLE_WITHOUT_ZOOKEEPER}`
    );
  }
  const roles = listElements(settings.get('process.roles') ?? '');
  if (roles.length === 0) return null;
  if (!roles.includes('controller'))
    return `process.roles=${roles.join()}: this broker needs a controller, and names none. ${remedy} For a single broker, remove process.roles.`;
  const empty = QUORUM_KEYS.find((key) => emptyVariables.has(key));
  return empty === undefined
    ? null
    : `${emptyVariables.get(empty)} is empty, so this node cannot find its cluster. ${remedy} For a single broker, remove the empty variable.`;
}
