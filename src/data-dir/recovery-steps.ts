/**
 * Writes a recovery into the store of a stopped node. It may be interrupted at any point and repeated: each
 * phase is durable before the next begins, and the metadata log, from which the plan is made, changes last.
 */
import { bootstrapMembership, encodeMembership } from '../../raft';
import {
  type Disk,
  EntryKind,
  type Generations,
  type LogConfig,
  type LogStore,
  readGenerations,
  type StoredLog,
  writeGenerations,
} from '../../storage';
import { markedName, strayMark, strayTopicId } from '../metadata/strays';
import { METADATA_TOPIC_ID } from '../metadata/topic-names';
import { copyLog } from '../partition/copies/local-copy';
import { isDamage } from '../partition/errors';
import { encodeSavedState } from '../partition/log/saved-state';
import { ProducerState } from '../partition/producers/producer-state';
import { lossMark, RECOVERY_TERM_GAP, recoveryFloor } from '../partition/raft/recovered';
import { RescueError } from './errors';
import { NO_IDENTITY, type OfflineHost, promised, withStore } from './offline-store';
import type { RecoveryStep } from './recovery-plan';

/** The broker applies the settings of the topic when it opens the log. */
const LOG_CONFIG: LogConfig = { segmentSizeBytesMax: 1 << 30, segmentAgeMsMax: Number.MAX_SAFE_INTEGER };
/** More generations than a directory reaches in its lifetime. */
const GENERATION_GAP = 2 ** 36;

const isMetadata = ({ topicId }: RecoveryStep): boolean => topicId === METADATA_TOPIC_ID;

/** @throws RescueError, and errors of the storage */
export async function applyRecovery(
  host: OfflineHost,
  steps: readonly RecoveryStep[],
  lost: readonly number[],
): Promise<void> {
  const write = (work: (store: LogStore) => Promise<unknown>): Promise<void> =>
    withStore(host, NO_IDENTITY, work);
  await write(async (store) => {
    const damaged = steps.find((step) => step.outcome === 'kept' && store.log(step)?.quarantine);
    if (damaged !== undefined)
      throw new RescueError(`${damaged.name} is damaged here: see pyralog log verify. Nothing was changed`);
    if (lost.length > 0) markOtherLogs(store, steps, lost);
  });
  await resetGenerations(host.disk, steps);
  for (const phase of [steps.filter((step) => !isMetadata(step)), steps.filter(isMetadata)]) {
    if (phase.length === 0) continue;
    await write(async (store) => {
      for (const step of phase) {
        if (step.outcome === 'dropped' || step.outcome === 'moved') markDropped(store, step);
        else if (step.outcome === 'kept') makeOnlyVoter(store, step);
      }
    });
    const dropped = phase.filter(({ outcome }) => outcome === 'dropped');
    if (dropped.length === 0) continue;
    await write(async (store) => {
      // One at a time, so that the disk needs room for one copy only.
      for (const step of dropped) if (await maybeSetAside(store, step)) await empty(store.log(step)!);
    });
  }
}

/** The metadata of this node may be wrong about their majorities: see `RecoveryElections`. */
function markOtherLogs(store: LogStore, steps: readonly RecoveryStep[], lost: readonly number[]): void {
  const planned = new Set(steps.filter(({ outcome }) => outcome !== 'gone').map((step) => store.log(step)));
  for (const log of store.logs()) {
    const isReplica = log.key.topicId !== METADATA_TOPIC_ID && markedName(log.hardState) === null;
    if (isReplica && log.lastIndex > 0 && !planned.has(log)) log.saveHardState(lossMark(log.hardState, lost));
  }
}

/**
 * The operator has chosen the kept partitions, even if they are a backup, so no peer may report them as rolled
 * back.
 */
async function resetGenerations(disk: Disk, steps: readonly RecoveryStep[]): Promise<void> {
  let generations = await new Promise<Generations>((resolve) => readGenerations(disk, resolve));
  if (steps.some((step) => step.outcome === 'kept' && !isMetadata(step)))
    generations = {
      ...generations,
      generation: generations.generation + GENERATION_GAP,
      isRolledBack: false,
    };
  await promised((done) => writeGenerations(disk, generations, (error) => done(error, undefined)));
}

const stateOfEmptyLog = (): Buffer =>
  encodeSavedState({ highWatermark: 0, memberships: [], producers: new ProducerState() });

/**
 * Copies the records into a stray log, since the surviving copy may lack some. Returns false for a corrupt
 * log, which stays in place until the leader repairs it.
 */
async function maybeSetAside(store: LogStore, step: RecoveryStep): Promise<boolean> {
  const from = store.log(step)!;
  if (from.quarantine !== null) return false;
  if (from.endOffset === from.startOffset) return true;
  const key = { topicId: strayTopicId(from, from.hardState.term), partition: step.partition };
  const to = store.log(key) ?? store.create(key, LOG_CONFIG);
  to.saveHardState(strayMark(from.hardState, step.topicName));
  store.flush();
  try {
    await promised((done) => copyLog({ from, to }, null, done));
    return true;
  } catch (error) {
    store.delete(key);
    if (isDamage(error as Error)) return false;
    throw new RescueError(`${step.name} was not set aside: ${(error as Error).message}. Repeat the command`);
  }
}

/** From here on the copy cannot lead, whether or not it is emptied. A log that is missing needs the mark too. */
function markDropped(store: LogStore, step: RecoveryStep): void {
  const { knownTerm, partition, topicId } = step;
  const log = store.log(step) ?? store.create({ topicId, partition }, LOG_CONFIG);
  if (recoveryFloor(log.hardState.term, Math.max(log.lastTerm, knownTerm)) !== null) return;
  const term = Math.max(log.hardState.term, knownTerm) + RECOVERY_TERM_GAP;
  log.saveHardState({ term, votedFor: -1, votedForIncarnation: '' });
}

/** One manifest replaces the entries and keeps the term, so no crash leaves the log without its mark. */
async function empty(log: StoredLog): Promise<void> {
  if (log.lastIndex === 0) return;
  const start = { index: 0, term: 0, nextOffset: 0, startOffset: 0, epochs: [], compactedIndex: 0 };
  const rebuild = log.rebuild({ index: 1, offset: 0, previousTerm: 0 });
  await promised((done) => rebuild.finish({ ...start, state: stateOfEmptyLog(), stateIndex: 0 }, done));
}

function makeOnlyVoter(store: LogStore, step: RecoveryStep): void {
  const { incarnation, nodeId } = store.identity;
  const log = store.log(step)!;
  const term = Math.max(log.hardState.term, step.knownTerm) + RECOVERY_TERM_GAP;
  const { endOffset, lastIndex } = log;
  const bytes = Buffer.from(encodeMembership(bootstrapMembership([{ nodeId, incarnation }])));
  log.saveHardState({ term, votedFor: nodeId, votedForIncarnation: incarnation });
  log.append([
    {
      index: lastIndex + 1,
      term,
      kind: EntryKind.membership,
      baseOffset: endOffset,
      nextOffset: endOffset,
      maxTimestamp: -1,
      bytes,
    },
  ]);
}
