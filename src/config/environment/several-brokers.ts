/** Handles brokers that are configured to discover each other through ZooKeeper, which Pyralog does not use. */
import { listElements } from '../keys';
import type { ImageSettings } from './variables';

/**
 * A replication factor implies at least that many brokers. Kafka's default for offsets is 3, and groups do
 * not work with fewer brokers, so a single broker sets 1. The default for transactions is 3 too, but many
 * setups do not use them and leave it unchanged.
 */
const replicationFactors: readonly (readonly [key: string, byDefault: number])[] = [
  ['default.replication.factor', 1],
  ['offsets.topic.replication.factor', 3],
  ['transaction.state.log.replication.factor', 1],
];
const voterKeys: readonly string[] = ['controller.quorum.voters', 'controller.quorum.bootstrap.servers'];
const VOTERS_MAX = 3;

export interface OtherBrokers {
  /** A value for `controller.quorum.voters`; null leaves it unchanged. */
  readonly voters: string | null;
  readonly warnings: readonly string[];
  /** The reason why this broker cannot start, followed by the lines to set. */
  readonly problems: readonly string[];
}

/**
 * Without a voter list each broker would form its own cluster, and clients would find only part of their
 * records on each. So a broker that is probably one of several must know the others. Their host names usually
 * differ only in the id: `kafka1`, `kafka2`. A wrong guess is harmless, because a cluster forms only when all
 * voters are present and agree on the voter list.
 */
export function otherBrokers({ settings, variableOf }: ImageSettings): OtherBrokers {
  const zookeeper = settings.get('zookeeper.connect') ?? '';
  if (zookeeper === '' || voterKeys.some((key) => settings.get(key)))
    return { voters: null, warnings: [], problems: [] };
  const idKey = variableOf.has('node.id') ? 'node.id' : 'broker.id';
  const id = Number(settings.get(idKey) ?? 1);
  const name = nameBefore(id, settings.get('advertised.listeners') ?? '');
  const counts = replicationFactors.map(([key, byDefault]) =>
    Number(settings.get(key) ?? (name === null ? 1 : byDefault)),
  );
  const count = Math.max(...counts);
  const sign =
    count > 1
      ? `${replicationFactors[counts.indexOf(count)]![0]}=${count}`
      : variableOf.has('min.insync.replicas') && Number(settings.get('min.insync.replicas')) > 1
        ? `min.insync.replicas=${settings.get('min.insync.replicas')}`
        : listElements(zookeeper).length > 1
          ? `zookeeper.connect=${zookeeper}`
          : // Most single brokers are 0, 1, 101 or 1001.
            id % 100 > 1
            ? `${idKey}=${id}`
            : null;
  if (sign === null) return { voters: null, warnings: [], problems: [] };
  const first = id % 100 === 0 ? id : id - (id % 100) + 1;
  const voters = Array.from(
    { length: count > 1 ? Math.min(count, VOTERS_MAX) : VOTERS_MAX },
    (_, index) => `${first + index}@${name ?? 'kafka'}${first + index}:9093`,
  ).join();
  const single = 'For a single broker, remove zookeeper.connect.';
  // Only broker 0 can tell whether the ids start at 0 or 1.
  if (name !== null && count > 1 && id !== 0) {
    const message = `${sign}: this is one of several brokers. They find each other without ZooKeeper, as if each had controller.quorum.voters=${voters}. ${single}`;
    return { voters, warnings: [message], problems: [] };
  }
  return {
    voters: null,
    warnings: [],
    problems: [
      `${sign}: this is one of several brokers, which do not find each other through ZooKeeper. (${single}) Set the following on each broker, using your own ids and host names:`,
      `${idKey}=${id}`,
      `controller.quorum.voters=${voters}`,
    ],
  };
}

/**
 * The host name without its trailing broker id (`kafka` for `kafka1`, or `broker-`); null if it does not end
 * with the id.
 */
function nameBefore(id: number, advertised: string): string | null {
  for (const [, name, number] of advertised.matchAll(/:\/\/([a-z][\w.-]*?)(\d+):/gi))
    if (Number(number) === id) return name!;
  return null;
}
