/**
 * Derives the voters of brokers that are configured to discover each other through ZooKeeper.
 *
 * Without a voter list each broker would found its own cluster, and clients would find only part of their records on
 * each. Host names usually differ only in a number, so the list can be derived. Every derived list includes the
 * broker with number 1, a cluster is founded only when all voters agree on the list, and no other number starts alone. So
 * a wrong guess makes brokers wait, and log for whom, but it founds no second cluster. The claim of `cluster-claim.ts` cannot
 * replace these rules, because many files have no ZooKeeper that responds.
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
const FOUNDING_NODES = 'cluster.founding.nodes';
const FOUNDING_NODE = 'cluster.founding.node.id';
const VOTERS_MAX = 3;
/** If this many names resolve, a wildcard in the DNS matches any name. */
const RUNNING_MAX = 9;

/** Clusters whose host names end in the ids have always used 9093, which a rolling upgrade must not change. */
const ports = { original: 9093, unused: 9643 } as const;

/** How long to wait for a name that may exist, and for one that must. That only chooses among lists of several voters. */
const waitMs = { optional: 5_000, required: 20_000 } as const;

export interface OtherBrokers {
  /** The voters, and the node id if ZooKeeper would have assigned it. */
  readonly settings: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
  /** The reason why this broker cannot start, followed by the lines to set. */
  readonly problems: readonly string[];
}

const alone: OtherBrokers = { settings: new Map(), warnings: [], problems: [] };

interface Broker {
  readonly series: HostSeries;
  /** null: ZooKeeper would have assigned it. */
  readonly id: number | null;
  /** The highest replication factor. */
  readonly count: number;
  /** Whether the settings show that it is one of several. */
  readonly isOfSeveral: boolean;
  readonly history: History;
}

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
  const running =
    series !== null && history === 'new' && series.own % 100 === 1 && (id ?? series.own) > 0
      ? runningWithZero(series, zookeeper, sources)
      : [];
  const isOfSeveral = sign !== null || running.length > 0;
  const isApart = series === null || isLocal || (count === 1 && hasOwnZookeeper(zookeeper, series));
  const numbers = isApart ? null : votersOf({ series, id, count, isOfSeveral, history }, sources);
  const byName = `Host name ${series?.nameOf(series.own)}`;
  if (series === null || numbers === null) {
    const isLater = !isApart && history === 'new' && series.own % 100 > 1 && isCounted(series, id);
    if (sign === null && !isLater) return alone;
    return refusal(sign ?? byName, `${idKey}=${id ?? 1}`, id ?? 1, count, series);
  }
  const offset = (id ?? series.own) - series.own;
  const port = offset === 0 && count > 1 ? ports.original : ports.unused;
  const mayBeAlone = sign === null && series.own === 1 && count === 1;
  const guard =
    running.length > 0 && numbers.length === 1 && !settings.has(FOUNDING_NODES)
      ? foundingWith(running, id, series, port)
      : alone;
  if (mayBeAlone && lacksProtocolForBrokers(settings))
    return {
      ...alone,
      // It remains a voter, so that its directory suits a cluster.
      settings: new Map([[VOTERS, `${id ?? 1}@localhost:${port}`], ...guard.settings]),
      warnings: [
        `If brokers such as ${series.nameOf(2)} are to join this one, set inter.broker.listener.name on each.`,
        ...guard.warnings,
      ],
    };
  const voters = numbers.map((number) => `${number + offset}@${series.nameOf(number)}:${port}`).join();
  // The data directory keeps an id that was derived from the host name.
  const keptId = id === null && series.own !== 1 ? ` Then also set ${idKey}=${series.own}.` : '';
  const message = mayBeAlone
    ? `Brokers such as ${series.nameOf(2)} join this one, as if each had ${VOTERS}=${voters}.`
    : `${sign ?? byName}: this is one of several brokers. They find each other without ZooKeeper, as if each had ${VOTERS}=${voters}. ${SINGLE_WITHOUT_ZOOKEEPER}${keptId}`;
  const derived = new Map([[VOTERS, voters]]);
  if (id === null) derived.set(idKey, String(series.own));
  // A replication factor of 2 does not show whether there is a third broker.
  if (numbers.length === 2 && !settings.has(THIRD_VOTER)) derived.set(THIRD_VOTER, 'true');
  return {
    settings: new Map([...derived, ...guard.settings]),
    warnings: [message, ...portConflict(settings, port), ...guard.warnings],
    problems: [],
  };
}

/** Makes broker 1 wait for broker 0, which is the first of `running` and may have started alone. */
function foundingWith(
  running: readonly string[],
  id: number | null,
  { own }: HostSeries,
  port: number,
): OtherBrokers {
  const zeroId = (id ?? own) - 1;
  // Without an id, a single broker has stored the id 1. Any other voter would found a second cluster.
  const joining =
    id === null
      ? `1@${running[0]}:${port} on each broker, and give each of the others an empty data directory and a broker.id above 1`
      : `${zeroId}@${running[0]}:${port} on each broker`;
  return {
    ...alone,
    // The count alone would let a broker that starts later stand in for broker 0.
    settings: new Map([
      [FOUNDING_NODES, String(running.length + 1)],
      [FOUNDING_NODE, String(zeroId)],
    ]),
    warnings: [
      `This broker founds a cluster only together with ${running.join(', ')}. If ${running[0]} has started alone, set ${VOTERS}=${joining}. If it does not exist or belongs to another cluster, set ${FOUNDING_NODES}=1.`,
    ],
  };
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

/** Whether the name is that of one of several brokers, whichever others run. The id 1 on `server7` is a single broker's. */
const isCounted = ({ countsBrokers, own }: HostSeries, id: number | null): boolean =>
  countsBrokers && (id === null || id > 1 || Math.abs(own - id) <= 1);

/** The numbers in the host names of the voters; null if they cannot be derived. */
function votersOf(broker: Broker, { findHost }: ContainerSources): readonly number[] | null {
  const { count, history, id, isOfSeveral, series } = broker;
  const { nameOf, own } = series;
  // Brokers may also be numbered 101, 102, 103.
  const one = own - (own % 100) + 1;
  const offset = (id ?? own) - own;
  // Without an id, a single broker has stored the id 1.
  if (one + offset < 0 || (id === null && own !== 1 && history === 'single')) return null;
  const hasCompany = (other: number): boolean =>
    history === 'new'
      ? isCounted(series, id) || (!spellsAddress(nameOf(own)) && findHost([nameOf(other)], 0) !== null)
      : history !== 'single';
  // Nothing tells the first broker whether others exist, so it is the only voter.
  if (count === 1) return offset % 100 === 0 && (own === one || hasCompany(one)) ? [one] : null;
  if (!isOfSeveral && !hasCompany(own === one ? one + 1 : one)) return null;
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

/**
 * The other running brokers, if the names begin at 0. Broker 0 may have data from a time when it was alone, and
 * it starts alone if ZooKeeper has its number. Then broker 1 must not found a second cluster.
 */
function runningWithZero(
  { nameOf, own }: HostSeries,
  zookeeper: string,
  { findHost }: ContainerSources,
): readonly string[] {
  const isRunning = (number: number): boolean => findHost([nameOf(number)], 0) !== null;
  const hasZero = namesNumber(zookeeper, own - 1) || isRunning(own - 1);
  if (!hasZero || (namesNumber(zookeeper, own) && !isOnlyZookeeper(zookeeper, own, findHost))) return [];
  const names = [nameOf(own - 1)];
  for (let number = own + 1; names.length < RUNNING_MAX && isRunning(number); number++)
    names.push(nameOf(number));
  return names.length < RUNNING_MAX ? names : [];
}

/** Whether `zookeeper1` runs without a `zookeeper0`, so that broker 0 has no ZooKeeper of its own. */
function isOnlyZookeeper(zookeeper: string, own: number, findHost: ContainerSources['findHost']): boolean {
  const series = zookeeper.includes('/') ? null : hostSeriesOf([zookeeper.replace(/:\d+$/, '')], null);
  return series !== null && findHost([series.nameOf(own - 1), series.nameOf(own)], 0) === series.nameOf(own);
}

/** `kafka2` with `zookeeper2` or `zookeeper/cluster2` is a second cluster, as in setups for MirrorMaker. */
const hasOwnZookeeper = (zookeeper: string, { own }: HostSeries): boolean =>
  own % 100 !== 1 && namesNumber(zookeeper, own);

const namesNumber = (zookeeper: string, number: number): boolean =>
  listElements(zookeeper).length === 1 &&
  [...zookeeper.replace(/:\d+/, '').matchAll(/[a-z_-](\d+)/gi)].some(
    ([, digits]) => Number(digits) === number,
  );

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
    `Listener ${name} uses port ${port} with another protocol than ${interBroker}. If no cluster forms, set ${VOTERS} on each broker, with a free port such as ${ports.unused}.`,
  ];
}

function refusal(
  sign: string,
  idLine: string,
  id: number,
  count: number,
  series: HostSeries | null,
): OtherBrokers {
  const first = id % 100 === 0 ? id : id - (id % 100) + 1;
  const voters = Array.from({ length: count > 1 ? Math.min(count, VOTERS_MAX) : VOTERS_MAX }, (_, at) => {
    const host =
      series === null ? `kafka${first + at}` : series.nameOf(Math.max(0, first - id + series.own) + at);
    return `${first + at}@${host}:${ports.unused}`;
  });
  return {
    ...alone,
    problems: [
      `${sign}: this is one of several brokers, which do not find each other through ZooKeeper. (${SINGLE_WITHOUT_ZOOKEEPER}) Set the following on each broker, using your own ids and host names:`,
      idLine,
      `${VOTERS}=${voters.join()}`,
    ],
  };
}

/** The voters with which other brokers would join a founder. */
export function votersToJoin(config: BrokerConfig): string {
  const { advertisedListeners, cluster, listeners, nodeId } = config;
  if (cluster?.voters.every(({ host }) => host !== 'localhost')) return config.value(VOTERS)!;
  const hosts = [...(advertisedListeners ?? []), ...listeners].map(({ host }) => host);
  return `${nodeId}@${hosts.find((host) => /^(?!localhost$)[a-z][\w.-]*$/i.test(host)) ?? 'HOST'}:${ports.unused}`;
}
