/** Finds out who has written a directory. Changes nothing, and takes what it cannot read for empty. */
import { readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeIdentity, type JoinedCluster, nodeDisk, readJoinedCluster } from '../../storage';
import { namesIn, storeDirectory } from '../data-dir/location';

export { namesIn, storeDirectory };

/** The data directory of one broker. */
export interface StoredNode {
  readonly directory: string;
  readonly nodeId: number;
  /** '' if the node has not joined a cluster yet, and so has no data. */
  readonly clusterId: string;
  /** The first voters of its cluster. */
  readonly founders: readonly number[];
}

export const hasIdentity = (directory: string): boolean =>
  namesIn(storeDirectory(directory)).includes('identity');

/** Whether the directory has its cluster id. A node that waits for the other voters has none yet. */
export function hasClusterId(directory: string): boolean {
  const store = storeDirectory(directory);
  try {
    if (namesIn(store).includes('cluster')) return true;
    return decodeIdentity(readFileSync(join(store, 'identity'))).clusterId !== '';
  } catch {
    return hasIdentity(directory);
  }
}

/** null unless the directory has a valid identity file. Opening the store reports a damaged one. */
export async function storedNode(directory: string): Promise<StoredNode | null> {
  try {
    const store = storeDirectory(directory);
    const { clusterId, nodeId } = decodeIdentity(readFileSync(join(store, 'identity')));
    if (clusterId !== '') return { directory, nodeId, clusterId, founders: [nodeId] };
    const disk = nodeDisk(store, () => 0);
    const joined = await new Promise<JoinedCluster | null>((resolve, reject) => {
      readJoinedCluster(disk, (error, found) => (error === null ? resolve(found) : reject(error)));
    });
    const voters: readonly { readonly nodeId: number }[] = JSON.parse(joined?.note ?? '[]');
    const founders = voters.map((voter) => voter.nodeId);
    return { directory, nodeId, clusterId: joined?.clusterId ?? '', founders };
  } catch {
    return null;
  }
}

/** The brokers with data in `DIR/0`, `DIR/1` and so on, by that number. */
export async function numberedNodes(directory: string): Promise<ReadonlyMap<number, StoredNode>> {
  const nodes = new Map<number, StoredNode>();
  for (const name of namesIn(directory).filter((one) => /^(?:0|[1-9]\d?)$/.test(one))) {
    const node = await storedNode(join(directory, name));
    if (node !== null && node.clusterId !== '') nodes.set(Number(name), node);
  }
  return nodes;
}

/** The nodes of the same cluster whose directories have the same parent and are named after their ids, in ascending order. */
export async function siblingIds({ clusterId, directory }: StoredNode): Promise<readonly number[]> {
  const ids: number[] = [];
  for (const name of namesIn(dirname(directory)).filter((one) => /^\d+$/.test(one))) {
    const node = await storedNode(join(dirname(directory), name));
    if (node?.clusterId === clusterId && String(node.nodeId) === name) ids.push(node.nodeId);
  }
  return ids.sort((left, right) => left - right);
}

const KAFKA_PARTITION = /-\d+(?:\.[0-9a-f]{32}-(?:future|stray))?$/;
const KAFKA_SEGMENT = /^\d{20}\.log(?:\.swap)?$/;
/** Formatting writes the snapshot at offset 0. */
const KAFKA_SNAPSHOT = /^(?!0{20})\d{20}-\d{10}\.checkpoint$/;

/** Whether Apache Kafka has stored topics or metadata there. A directory that it only formatted has neither. */
export function hasKafkaData(directory: string): boolean {
  return namesIn(directory)
    .filter((name) => KAFKA_PARTITION.test(name))
    .some((name) => {
      const isUsed = (segment: string): boolean =>
        name !== '__cluster_metadata-0' ||
        (statSync(join(directory, name, segment), { throwIfNoEntry: false })?.size ?? 0) > 0;
      return namesIn(join(directory, name)).some(
        (file) => KAFKA_SNAPSHOT.test(file) || (KAFKA_SEGMENT.test(file) && isUsed(file)),
      );
    });
}

/** Keeps the start fast in a directory with many unrelated files. */
const PATHS_MAX = 200;
/** `states` has the snapshots of the test controls. */
const SKIPPED = /^(?:\..*|node_modules|states|.*\.unfinished)$/;

/** The paths one and two levels below a directory, nearest first. */
export function pathsBelow(directory: string): readonly string[] {
  const childrenOf = (parent: string): string[] =>
    namesIn(parent)
      .filter((name) => !SKIPPED.test(name))
      .slice(0, PATHS_MAX)
      .map((name) => join(parent, name));
  const children = childrenOf(directory);
  const paths = [...children];
  for (const child of children) if (paths.length < PATHS_MAX) paths.push(...childrenOf(child));
  return paths;
}
