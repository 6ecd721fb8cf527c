/**
 * Derives the voters of brokers that are configured to discover each other through ZooKeeper.
 *
 * Without a voter list each broker would found its own cluster, and clients would find only part of their records on
 * each. Host names usually differ only in a number, so the list can be derived. Every derived list includes the
 * broker with number 1, and a cluster is founded only when all voters agree on the list. If a broker takes itself for
 * the only one, its claim in ZooKeeper (`cluster-claim.ts`) keeps others from founding a second cluster.
 */
import { decodeIdentity, decodeJoinedCluster } from '../../../storage';
import type { BrokerConfig } from '../broker-config';
import { listElements } from '../keys';
import { listenerProtocols } from '../listener-overrides';
import { selectsInterBroker } from '../listeners';
import { highestFactor, SINGLE_WITHOUT_ZOOKEEPER, signOfSeveral, VOTERS } from '../other-brokers';
import { type HostSeries, hostSeriesOf, mayBePod, seriesWithPlainFirst, spellsAddress } from './host-series';
import { protocolOfListener } from './secrets';
import { nodeIdIn } from './single-image-variables';
import type { ContainerSources, ImageSettings } from './variables';

const THIRD_VOTER = 'cluster.third.voter.enable';
const VOTERS_MAX = 3;
/** A name that ends in a higher number, such as `laptop-4755`, hardly counts brokers. */
const BROKERS_MAX = 20;

/** Clusters whose host names end in the ids have always used 9093, which a rolling upgrade must not change. */
const ORIGINAL_PORT = 9093;
const SPARE_PORT = 9643;

/** How long to wait for a name that may exist, and for one that must. */
const waitMs = { optional: 5_000, required: 20_000 } as const;

/** The settings are the voters, and the node id if ZooKeeper would have assigned it. */
export type OtherBrokers = Pick<ImageSettings, 'settings' | 'warnings'>;

const alone: OtherBrokers = { settings: new Map(), warnings: [] };

/** What the data directory was used for: nothing, a single broker, or a cluster with these first voters. */
type History = 'new' | 'single' | readonly number[];

/** @param hasKafkaDefaults  Otherwise the image is based on Kafka's sample file, whose replication factors are 1. */
export function otherBrokers(
  image: ImageSettings,
  sources: ContainerSources,
  directory: string,
  hasKafkaDefaults: boolean,
): OtherBrokers {
  const { settings } = image;
  const zookeeper = settings.get('zookeeper.connect') ?? '';
  if (zookeeper === '' || settings.get(VOTERS) || settings.get('controller.quorum.bootstrap.servers'))
    return alone;
  const idKey = settings.has('node.id') ? 'node.id' : 'broker.id';
  const id = settings.has(idKey) ? Number(settings.get(idKey)) : null;
  const advertised = hostsIn(settings.get('advertised.listeners'));
  const bound = hostsIn(settings.get('listeners'));
  const hostName = sources.variables.get('HOSTNAME') ?? '';
  const numbered = hostSeriesOf([...advertised, ...bound, mayBePod(hostName) ? '' : hostName], id);
  const isNamedById = numbered?.own === (id ?? 1) && advertised.includes(numbered.nameOf(numbered.own));
  const sign = signOfSeveral(settings, idKey, hasKafkaDefaults && isNamedById);
  const { count } = highestFactor(settings, hasKafkaDefaults && numbered !== null);
  const mayHavePlainFirst = count > 1 && (numbered === null ? id === 1 : isNamedById && numbered.own > 1);
  const find = (names: readonly string[]): string | null =>
    names.length === 0 ? null : sources.findHost(names, waitMs.optional);
  const series = (mayHavePlainFirst ? seriesWithPlainFirst(advertised, numbered, find) : null) ?? numbered;
  // The port for other brokers is open on all interfaces, and must not expose a listener for local clients.
  const isLocal = sign === null && bound.some((host) => /^(?:localhost|127\..*)$/.test(host));
  const history = historyOf(sources, directory);
  const isApart = series === null || isLocal || (count === 1 && hasOwnZookeeper(zookeeper, series));
  const numbers = isApart ? null : votersOf(series, { id, count, sign, history }, sources);
  // With a sign of several brokers, `missingQuorum` then stops the start.
  if (series === null || numbers === null) return alone;
  const offset = (id ?? series.own) - series.own;
  const port = offset === 0 && count > 1 ? ORIGINAL_PORT : SPARE_PORT;
  const mayBeAlone = sign === null && series.own === 1 && count === 1;
  if (mayBeAlone && lacksProtocolForBrokers(settings)) {
    const warning = `If brokers such as ${series.nameOf(2)} are to join this one, set inter.broker.listener.name on each.`;
    // It remains a voter, so that its directory suits a cluster.
    return { settings: new Map([[VOTERS, `${id ?? 1}@localhost:${port}`]]), warnings: [warning] };
  }
  const voters = numbers.map((number) => `${number + offset}@${series.nameOf(number)}:${port}`).join();
  // The data directory keeps an id that was derived from the host name.
  const keptId = id === null && series.own !== 1 ? ` Then also set ${idKey}=${series.own}.` : '';
  const message = mayBeAlone
    ? `Brokers such as ${series.nameOf(2)} join this one, as if each had ${VOTERS}=${voters}.`
    : `${sign ?? `Host name ${series.nameOf(series.own)}`}: this is one of several brokers. They find each other without ZooKeeper, as if each had ${VOTERS}=${voters}. ${SINGLE_WITHOUT_ZOOKEEPER}${keptId}`;
  const derived = new Map([[VOTERS, voters]]);
  if (id === null) derived.set(idKey, String(series.own));
  // A replication factor of 2 does not show whether there is a third broker.
  if (numbers.length === 2 && !settings.has(THIRD_VOTER)) derived.set(THIRD_VOTER, 'true');
  return { settings: derived, warnings: [message, ...portConflict(settings, port)] };
}

/** A broker with TLS or SASL must not open a plaintext port merely because others might join it. */
function lacksProtocolForBrokers(settings: ReadonlyMap<string, string>): boolean {
  const protocols = new Set(listenerProtocols((key) => settings.get(key) ?? null).values());
  return !selectsInterBroker(settings) && protocols.has('PLAINTEXT') && protocols.size > 1;
}

/** The id of a new broker; null for the default. It needs no lookup of hosts, so it is the same at each start. */
export function expectedId({ settings, variableOf }: ImageSettings): number | null {
  const id = nodeIdIn(settings) ?? '';
  if (id === '1' && !variableOf.has('node.id') && !variableOf.has('broker.id')) return null;
  if (/^\d+$/.test(id)) return Number(id);
  if (!settings.get('zookeeper.connect')) return null;
  const hosts = ['advertised.listeners', 'listeners'].flatMap((key) => hostsIn(settings.get(key)));
  return hostSeriesOf(hosts, null)?.own ?? null;
}

/** The numbers in the host names of the voters; null if they cannot be derived. `count` is the highest replication factor. */
function votersOf(
  { nameOf, own }: HostSeries,
  { count, history, id, sign }: { count: number; history: History; id: number | null; sign: string | null },
  { findHost }: ContainerSources,
): readonly number[] | null {
  // Brokers may also be numbered 101, 102, 103.
  const one = own - (own % 100) + 1;
  const offset = (id ?? own) - own;
  // Without an id, a single broker has stored the id 1.
  if (one + offset < 0 || (id === null && own !== 1 && history === 'single')) return null;
  const hasCompany = (other: number): boolean => {
    if (history !== 'new') return history !== 'single';
    if (spellsAddress(nameOf(own))) return false;
    if (own % 100 > BROKERS_MAX) return findHost([nameOf(other)], 0) !== null;
    return sign !== null || findHost([nameOf(other)], waitMs.optional) !== null;
  };
  // Nothing tells the first broker whether others exist, so it is the only voter.
  if (count === 1) return offset % 100 === 0 && (own === one || hasCompany(one)) ? [one] : null;
  if (sign === null && !hasCompany(own === one ? one + 1 : one)) return null;
  const size = Math.min(count, VOTERS_MAX);
  const from = (first: number): readonly number[] => Array.from({ length: size }, (_, at) => first + at);
  const [zero, last] = [one - 1, one + size - 1];
  if (zero + offset < 0 || (history === 'single' && own !== zero)) return from(one);
  if (typeof history !== 'string') return from(history.includes(zero + offset) ? zero : one);
  // The numbers may start at 0. If both lists are possible, all brokers must prefer the same one.
  if (own >= last || findHost([nameOf(last)], waitMs.optional) !== null) return from(one);
  if (own === zero) return from(zero);
  return from(findHost([nameOf(last), nameOf(zero)], waitMs.required) === nameOf(zero) ? zero : one);
}

/** `kafka2` with `zookeeper2` or `zookeeper/cluster2` is a second cluster, as in setups for MirrorMaker. */
const hasOwnZookeeper = (zookeeper: string, { own }: HostSeries): boolean =>
  own % 100 !== 1 &&
  listElements(zookeeper).length === 1 &&
  [...zookeeper.replace(/:\d+/, '').matchAll(/[a-z_-](\d+)/gi)].some(([, digits]) => Number(digits) === own);

const hostsIn = (listeners = ''): readonly string[] =>
  [...listeners.matchAll(/:\/\/([\w.-]+):/g)].map(([, host]) => host!);

export function historyOf({ file }: ContainerSources, directory: string): History {
  const [identity, cluster] = ['identity', 'cluster'].map((name) => file(`${directory}/${name}`));
  try {
    if (identity && decodeIdentity(Buffer.from(identity)).clusterId !== '') return 'single';
    const joined = cluster ? decodeJoinedCluster(Buffer.from(cluster)) : null;
    if (joined === null || joined instanceof Error) return 'new';
    return (JSON.parse(joined.note) as readonly { nodeId: number }[]).map(({ nodeId }) => nodeId);
  } catch {
    // The broker reports the damaged file when it opens the directory.
    return 'single';
  }
}

/** Brokers can share a port with clients, but only if all of them use the same security protocol on it. */
function portConflict(settings: ReadonlyMap<string, string>, port: number): readonly string[] {
  const name = listElements(settings.get('listeners') ?? '')
    .find((listener) => listener.endsWith(`:${port}`))
    ?.replace(/:.*/, '');
  const interBroker =
    settings.get('inter.broker.listener.name') ??
    settings.get('security.inter.broker.protocol') ??
    'PLAINTEXT';
  if (name === undefined || protocolOfListener(settings, name) === protocolOfListener(settings, interBroker))
    return [];
  return [
    `Listener ${name} uses port ${port} with another protocol than ${interBroker}. If no cluster forms, set ${VOTERS} on each broker, with a free port such as ${SPARE_PORT}.`,
  ];
}

/** The voters with which other brokers would join a founder. */
export function votersToJoin(config: BrokerConfig): string {
  const { advertisedListeners, cluster, listeners, nodeId } = config;
  if (cluster?.voters.every(({ host }) => host !== 'localhost')) return config.value(VOTERS)!;
  const hosts = [...(advertisedListeners ?? []), ...listeners].map(({ host }) => host);
  return `${nodeId}@${hosts.find((host) => /^(?!localhost$)[a-z][\w.-]*$/i.test(host)) ?? 'HOST'}:${SPARE_PORT}`;
}
