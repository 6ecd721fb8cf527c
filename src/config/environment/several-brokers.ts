/** Brokers that were to find each other through ZooKeeper, which this one does not use. */
import { listElements } from '../keys';
import type { ImageSettings } from './variables';

/**
 * So many replicas need at least as many brokers. Kafka's default for offsets is 3, without which groups do not work:
 * a single broker sets 1. For transactions it is 3 too, but many have none and leave it alone.
 */
const replicationFactors: readonly (readonly [key: string, byDefault: number])[] = [
  ['default.replication.factor', 1],
  ['offsets.topic.replication.factor', 3],
  ['transaction.state.log.replication.factor', 1],
];
const voterKeys: readonly string[] = ['controller.quorum.voters', 'controller.quorum.bootstrap.servers'];
const VOTERS_MAX = 3;

export interface OtherBrokers {
  /** A value for `controller.quorum.voters`; null: it stays as it is. */
  readonly voters: string | null;
  readonly warnings: readonly string[];
  /** A line that says why this broker does not start, and the lines to set. */
  readonly problems: readonly string[];
}

/**
 * Each of several brokers would start as a cluster of its own, and clients would find a part of their records on
 * each. So a broker that is probably one of several needs to know the others. Their names mostly differ in the id
 * alone: `kafka1`, `kafka2`. A guess that is wrong does no harm, for a cluster forms only when all voters are
 * there and agree on them.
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
  const single = 'A single one starts without zookeeper.connect.';
  // Whether the first of several is 0 or 1 shows at broker 0 alone.
  if (name !== null && count > 1 && id !== 0) {
    const message = `${sign}: this is one of several brokers. They find each other without ZooKeeper, as if each had controller.quorum.voters=${voters}. ${single}`;
    return { voters, warnings: [message], problems: [] };
  }
  return {
    voters: null,
    warnings: [],
    problems: [
      `${sign}: this is one of several brokers, which do not find each other through ZooKeeper. (${single}) Set on each, with the ids and host names of yours:`,
      `${idKey}=${id}`,
      `controller.quorum.voters=${voters}`,
    ],
  };
}

/** `kafka` of `kafka1`, or `broker-`, if the name ends with the id of the broker; else null. */
function nameBefore(id: number, advertised: string): string | null {
  for (const [, name, number] of advertised.matchAll(/:\/\/([a-z][\w.-]*?)(\d+):/gi))
    if (Number(number) === id) return name!;
  return null;
}
