/** Compares the replicas of every partition, including the internal ones, entry by entry and byte by byte. */
import { isDeepStrictEqual } from 'node:util';
import type { RunningBroker } from '../../../src/broker/broker';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import type { LogEntry, StoredLog } from '../../../storage';
import { check } from '../violation';

const CATCH_UP_MS_MAX = 30_000;
const POLL_MS = 20;
const READ_SIZE_BYTES = 1 << 20;

interface Hosted {
  readonly nodeId: number;
  readonly replica: PartitionReplica;
}

const keyOf = ({ replica }: Hosted): string => `${replica.topicId}/${replica.index}`;

/** Each replica deletes and compacts at its own pace, so only later entries must be equal. */
const firstIntactIndex = (log: StoredLog): number => Math.max(log.firstIndex, log.compacted.index + 1);

/** Waits until each replica has stored what any replica knows to be committed now, then compares those entries. */
export async function compareReplicas(
  brokers: readonly RunningBroker[],
  pause: (durationMs: number) => Promise<void>,
): Promise<void> {
  const all = (): Hosted[] =>
    brokers.flatMap(({ nodeId, services }) =>
      Array.from(services.partitions.all() as Iterable<PartitionReplica>, (replica) => ({ nodeId, replica })),
    );
  for (const key of new Set(all().map(keyOf))) {
    // A repair replaces a replica, and a reassignment removes it.
    const replicas = (): Hosted[] => all().filter((hosted) => keyOf(hosted) === key);
    const commitIndexOf = ({ replica }: Hosted): number => replica.membership.member?.node.commitIndex ?? -1;
    const lastIndex = Math.max(0, ...replicas().map(commitIndexOf));
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      const behind = replicas().find(
        (hosted) => Math.min(commitIndexOf(hosted), hosted.replica.log.storedIndex) < lastIndex,
      );
      if (behind === undefined) break;
      check(
        waitedMs < CATCH_UP_MS_MAX,
        () =>
          `equal-replicas: ${behind.replica.name} on node ${behind.nodeId} does not reach index ${lastIndex}`,
      );
      await pause(POLL_MS);
    }
    await compareEntries(replicas(), lastIndex);
  }
}

async function compareEntries(replicas: readonly Hosted[], lastIndex: number): Promise<void> {
  if (replicas.length < 2) return;
  const seen = new Map<number, { readonly nodeId: number; readonly content: unknown }>();
  for (const { nodeId, replica } of replicas) {
    const { log, name } = replica;
    for (let next = firstIntactIndex(log); next <= lastIndex; next = Math.max(next, firstIntactIndex(log))) {
      for (const { index, term, kind, baseOffset, nextOffset, bytes } of await readEntries(log, next)) {
        next = index + 1;
        if (index > lastIndex) break;
        const content = [term, kind, baseOffset, nextOffset, Buffer.from(bytes)];
        const other = seen.get(index) ?? { nodeId, content };
        check(
          isDeepStrictEqual(content, other.content),
          () =>
            `equal-replicas: ${name} differs between nodes ${other.nodeId} and ${nodeId} at index ${index}, offset ${baseOffset}`,
        );
        seen.set(index, other);
      }
    }
  }
}

/** Returns no entries if they were deleted or compacted during the read. */
function readEntries(log: StoredLog, fromIndex: number): Promise<readonly LogEntry[]> {
  return new Promise((resolve, reject) =>
    log.readEntries(fromIndex, READ_SIZE_BYTES, (error, entries) => {
      if (fromIndex < firstIntactIndex(log)) resolve([]);
      else if (error === null && entries.length > 0) resolve(entries);
      else reject(error ?? new Error(`The committed entry ${fromIndex} is missing.`));
    }),
  );
}
