/** Configuration of several brokers of one cluster on one machine. */

/** Enough to try out a cluster; further nodes would only share the same cores. */
export const LOCAL_NODES_MAX = 9;

/**
 * Settings for node `index` of a cluster whose nodes 0, 1, … listen on `ports`. Clients and brokers use the
 * same listener, so that each node needs one port only.
 */
export function localNodeOverrides(index: number, ports: readonly number[]): ReadonlyMap<string, string> {
  // Three voters for the metadata log, so that it survives the loss of one; the other nodes are learners.
  const voters = ports.slice(0, 3).map((port, nodeId) => `${nodeId}@127.0.0.1:${port}`);
  return new Map([
    ['node.id', String(index)],
    ['controller.quorum.voters', voters.join()],
  ]);
}

/** Keys that are specific to one broker, or refer to brokers on other machines. */
const ofOneBroker =
  /^(node\.id|broker\.id|process\.roles|listeners|advertised\.listeners|inter\.broker\.|controller\.)/;

/**
 * The settings of a file that several brokers on one machine can share.
 * @param listener  The only listener of each broker; undefined for the default.
 */
export function forLocalNodes(
  file: ReadonlyMap<string, string>,
  listener: string | undefined,
): ReadonlyMap<string, string> {
  const shared = new Map([...file].filter(([key]) => !ofOneBroker.test(key)));
  if (listener !== undefined) shared.set('listeners', listener);
  return shared;
}

/** For brokers that run side by side to use more cores: extra replicas on the same disk would cancel the gain. */
export const ONE_COPY: readonly string[] = [
  'default.replication.factor=1',
  'offsets.topic.replication.factor=1',
  'transaction.state.log.replication.factor=1',
  'transaction.state.log.min.isr=1',
  'share.coordinator.state.topic.replication.factor=1',
  'share.coordinator.state.topic.min.isr=1',
];
