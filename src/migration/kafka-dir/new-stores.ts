import { type LogStore, nodeDisk, writeJoinedCluster } from '../../../storage';
import { foundingOf } from '../../cluster/formation';
import { offlineHost } from '../../data-dir/directory';
import { promised, withStore } from '../../data-dir/offline-store';
import type { Random } from '../../host/host';
import { monotonicMs, nodeHost, nodeRandom } from '../../host/node/host';
import { randomUuid } from '../../metadata/topic-id';
import { EarlySync } from './early-sync';
import { concerning } from './errors';

export interface NewNode {
  readonly nodeId: number;
  /** An empty directory. null: another run creates the store of this node. */
  readonly path: string | null;
  /** Default: a random one. */
  readonly incarnation?: string;
  readonly isVoter: boolean;
}

export const randomAt = (directory: string): Random => nodeHost(nodeDisk(directory, monotonicMs)).random;

/** Creates the stores of all nodes, as members of one cluster. They are durable and closed when this resolves. */
export async function withNewStores<T>(
  knownClusterId: string | null,
  planned: readonly NewNode[],
  work: (stores: ReadonlyMap<number, LogStore>) => Promise<T>,
): Promise<T> {
  const random = nodeRandom();
  const nodes = planned.map((node) => ({ ...node, incarnation: node.incarnation ?? randomUuid(random) }));
  const voters = nodes
    .filter(({ isVoter }) => isVoter)
    .map(({ nodeId, incarnation }) => ({ nodeId, incarnation }));
  const clusterId = knownClusterId ?? foundingOf(voters);
  const stores = new Map<number, LogStore>();
  const earlySync = new EarlySync();
  let result: T;
  const openFrom = async (at: number): Promise<void> => {
    const node = nodes[at];
    if (node === undefined) {
      result = await work(stores);
      return;
    }
    const { incarnation, nodeId, path } = node;
    if (path === null) return openFrom(at + 1);
    const { disk, monotonic } = offlineHost(path);
    const host = { disk: earlySync.wrap(disk), monotonic };
    const isAlone = nodes.length === 1;
    await withStore(host, { clusterId: isAlone ? clusterId : '', nodeId, incarnation }, (store) => {
      stores.set(nodeId, store);
      return openFrom(at + 1);
    });
    if (isAlone) return;
    const joined = { clusterId, note: JSON.stringify(voters) };
    await concerning(path, () =>
      promised((done) => writeJoinedCluster(host.disk, joined, (error) => done(error, undefined))),
    );
  };
  await openFrom(0);
  return result!;
}
