/** Lists, restores and drops the logs that a stopped broker has set aside. Works on any `Disk`. */
import { createHash } from 'node:crypto';
import { bootstrapMembership, encodeMembership } from '../../raft';
import { EntryKind, type LogKey, type LogStore } from '../../storage';
import { MetadataMachine } from '../metadata/log/machine';
import { describeStray, type StrayLog } from '../metadata/strays';
import { METADATA_TOPIC_ID } from '../metadata/topic-names';
import { hostsOf } from '../metadata/transitions';
import type { MetadataImage } from '../metadata/types';
import { copyLog } from '../partition/copies/local-copy';
import { replayBatch } from '../replicated/records';
import { type InspectedLog, type OpenedDirectory, walked } from './directory';
import { RescueError } from './errors';
import { NO_IDENTITY, type OfflineHost, promised, withStore } from './offline-store';

type Inspected = Pick<OpenedDirectory, 'directory' | 'inspection'>;

export interface Restoration {
  readonly stray: StrayLog;
  readonly target: LogKey;
  /** An interrupted run has made the copy, but has not deleted the stray. */
  readonly isCopied: boolean;
}

/** Only a broker sets a log aside: the metadata log of a stopped one may be behind. */
export function listStrays({ directory, inspection }: Inspected): readonly StrayLog[] {
  if (!inspection.isWhole) throw new RescueError(`${directory} is damaged: see pyralog log verify`);
  return inspection.logs.flatMap((log) => describeStray(log) ?? []);
}

/** @param selector  The id of one log, or a topic id for all its logs. @throws RescueError */
export function selectStrays(opened: Inspected, selector: string): readonly StrayLog[] {
  const strays = listStrays(opened).filter(({ id, topicId }) => selector === id || selector === topicId);
  if (strays.length > 0) return strays;
  throw new RescueError(`${opened.directory} has no stray log ${selector}: see pyralog stray list`);
}

/**
 * Each log goes into the partition of `topicName` with its own number, or with `partition`. That partition must
 * have this broker as its only replica, and be empty or have the batches of the log already.
 *
 * @throws RescueError
 */
export async function planRestoration(
  opened: Inspected,
  strays: readonly StrayLog[],
  { topicName, partition: chosen }: { readonly topicName: string; readonly partition?: number | undefined },
): Promise<readonly Restoration[]> {
  const { identity, logs } = opened.inspection;
  const { nodeId } = identity!;
  if (chosen !== undefined && strays.length > 1)
    throw new RescueError(`${strays.length} logs cannot go into one partition: name one of them`);
  const topic = (await readImage(opened)).topicsByName.get(topicName);
  const restorations: Restoration[] = [];
  for (const stray of strays) {
    const index = chosen ?? stray.partition;
    const name = `${topicName}-${index}`;
    const partition = topic?.partitions[index];
    const log = logs.find(({ key }) => key.topicId === topic?.id && key.partition === index);
    if (partition === undefined || log === undefined || hostsOf(partition).join() !== String(nodeId)) {
      const state =
        partition === undefined ? 'does not exist' : `is assigned to ${hostsOf(partition).join()}`;
      throw new RescueError(
        `${name} ${state}. Start broker ${nodeId} and create the partition with that broker as its only replica first`,
      );
    }
    const isCopied = log.endOffset > 0;
    if (isCopied && !(await hasCopy(opened, log, stray)))
      throw new RescueError(`${name} has been written to: restore into a new topic`);
    restorations.push({ stray, target: log.key, isCopied });
  }
  return restorations;
}

async function hasCopy(opened: Inspected, target: InspectedLog, stray: StrayLog): Promise<boolean> {
  const source = opened.inspection.logs.find((log) => describeStray(log)?.id === stray.id)!;
  if (target === source || target.startOffset > stray.startOffset || target.endOffset < stray.endOffset)
    return false;
  return (await digestOf(opened, source, stray)) === (await digestOf(opened, target, stray));
}

/** A hash of the batches that `log` has at the offsets of a stray. */
async function digestOf(
  { directory, inspection }: Inspected,
  log: InspectedLog,
  { endOffset, startOffset }: StrayLog,
): Promise<string> {
  const hash = createHash('sha256');
  for await (const items of walked(inspection, log, startOffset)) {
    for (const item of items) {
      if (item.kind !== 'entry') throw new RescueError(`${directory} is damaged: see pyralog log verify`);
      if (item.entry.baseOffset >= endOffset) return hash.digest('hex');
      if (item.entry.kind === EntryKind.batch) hash.update(item.entry.bytes);
    }
  }
  return hash.digest('hex');
}

/** Treats every entry of the metadata log as committed. */
async function readImage({ directory, inspection }: Inspected): Promise<MetadataImage> {
  const machine = new MetadataMachine('', () => {});
  const log = inspection.logs.find(({ key }) => key.topicId === METADATA_TOPIC_ID);
  if (log === undefined) return machine.image;
  for await (const items of walked(inspection, log)) {
    for (const item of items) {
      if (item.kind !== 'entry')
        throw new RescueError(`The metadata log in ${directory} is damaged: see pyralog log verify`);
      const { baseOffset, bytes, kind, nextOffset } = item.entry;
      if (kind === EntryKind.batch && baseOffset >= log.startOffset) replayBatch(machine, bytes, nextOffset);
    }
  }
  return machine.image;
}

/** A stray is deleted only when its copy is durable. @throws RescueError, and errors of the storage */
export function restoreStrays(host: OfflineHost, restorations: readonly Restoration[]): Promise<void> {
  return withStore(host, NO_IDENTITY, async (store) => {
    for (const restoration of restorations) {
      if (!restoration.isCopied) await copy(store, restoration);
      store.delete(restoration.stray);
      store.flush();
    }
  });
}

/** The copy ends with an entry that makes this broker the only voter, in a term that neither log has seen. */
async function copy(store: LogStore, { stray, target }: Restoration): Promise<void> {
  const { incarnation, nodeId } = store.identity;
  const from = store.log(stray)!;
  const to = store.log(target)!;
  const term = Math.max(from.hardState.term, to.hardState.term) + 1;
  to.saveHardState({ term, votedFor: nodeId, votedForIncarnation: incarnation });
  store.flush();
  const last = {
    index: from.lastIndex + 1,
    term,
    kind: EntryKind.membership,
    baseOffset: from.endOffset,
    nextOffset: from.endOffset,
    maxTimestamp: -1,
    bytes: Buffer.from(encodeMembership(bootstrapMembership([{ nodeId, incarnation }]))),
  };
  await promised((done) => copyLog({ from, to }, last, done)).catch((error: Error) => {
    throw new RescueError(`${stray.id} was not restored: ${error.message}`);
  });
}

export function dropStrays(host: OfflineHost, strays: readonly StrayLog[]): Promise<void> {
  return withStore(host, NO_IDENTITY, async (store) => {
    for (const stray of strays) store.delete(stray);
  });
}
