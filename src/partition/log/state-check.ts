/** Checks a saved state that an earlier release wrote, once, and repairs it: see `transaction-repair.ts`. */

import { DiskError, EntryKind, type StoredLog } from '../../../storage';
import type { Host } from '../../host/host';
import { about } from '../../telemetry/about';
import type { Logger } from '../../telemetry/logger';
import { noPeers, type ReplicaPeers } from '../context';
import { isConsistent, TransactionRepair } from '../producers/transaction-repair';
import { visitEntries } from './recovery';
import type { ReplayLimits } from './replay';
import { decodeSavedState, encodeSavedState, type SavedState } from './saved-state';

const READ_ATTEMPTS = 3;
const READ_BACKOFF_MS = 200;
/** The scan of a smaller log is too short to be worth a message. */
const ANNOUNCED_SIZE_BYTES_MIN = 16 << 20;

interface CheckContext {
  readonly host: Pick<Host, 'monotonic'>;
  readonly logger: Logger;
  readonly peers: ReplicaPeers;
  readonly replays: ReplayLimits;
}

interface CheckedReplica {
  readonly name: string;
  readonly topicName: string;
  readonly log: StoredLog;
  readonly membership: { readonly isAlone: boolean };
}

/** A single broker's log that still has its first and only voter was never copied. */
const wasAlwaysAlone = ({ peers }: CheckContext, { memberships }: SavedState): boolean =>
  peers === noPeers &&
  memberships.every(({ index, membership }) => index <= 1 && membership.voters.length === 1);

/** A wrong state contradicts itself, unless compaction has since dropped the entries that show it. */
function mayHaveCompactedTransactions(log: StoredLog, { producers }: SavedState): boolean {
  if (log.compacted.index < log.firstIndex) return false;
  // The state of a new copy lacks the producers that wrote after its end, and so may show no transaction at all.
  if (log.savedState!.index <= log.compacted.index) return true;
  const { aborted, open } = producers.allTransactions();
  if (aborted.length + open.length > 0) return true;
  for (const { coordinatorEpoch } of producers.describe()) if (coordinatorEpoch >= 0) return true;
  return false;
}

/**
 * The log must not be in use. `done` may be called before this returns. Errors are those of `recoverState`, and leave
 * the state as it is. The only replica keeps a consistent state unchecked, without an error, if its disk fails the scan.
 */
export function checkSavedState(
  context: CheckContext,
  { log, membership, name, topicName }: CheckedReplica,
  done: (error: Error | null) => void,
): void {
  const { logger } = context;
  const { savedState: saved, sizeBytes, startOffset } = log;
  if (saved === null || saved.isChecked === true) return done(null);
  let state: SavedState;
  try {
    state = decodeSavedState(saved.bytes);
  } catch (error) {
    return done(error as Error);
  }
  const { highWatermark, producers } = state;
  const stored = producers.allTransactions();
  const isPlausible = isConsistent(stored, highWatermark);
  if (isPlausible && (wasAlwaysAlone(context, state) || !mayHaveCompactedTransactions(log, state))) {
    log.saveState(saved.index, saved.bytes, true);
    return done(null);
  }
  if (sizeBytes >= ANNOUNCED_SIZE_BYTES_MIN)
    about(logger, { topic: topicName }).info(
      `${name} is offline here while its ${sizeBytes} bytes are scanned once, to check the transactions from an earlier release`,
    );
  const repair = new TransactionRepair(stored, highWatermark);
  scan(context, log, saved.index, repair, (error) => {
    if (error instanceof DiskError && isPlausible && membership.isAlone) {
      about(logger, { topic: topicName }).error(
        `${name} is not compacted until a restart, because its transactions cannot be checked: ${error.message}`,
      );
      return done(null);
    }
    if (error !== null) return done(error);
    producers.advanceStart(startOffset);
    // Entries below the start of the log are harmless.
    const aborted = stored.aborted.filter(({ lastOffset }) => lastOffset >= startOffset);
    producers.replaceTransactions({ ...stored, aborted });
    const before = encodeSavedState(state);
    // A correct provisional state also leaves out open transactions, so these are no reason for a warning.
    producers.replaceTransactions(repair.result({ opensUnlisted: false }));
    const wasWrong = !encodeSavedState(state).equals(before);
    producers.replaceTransactions(repair.result());
    log.saveState(saved.index, encodeSavedState(state), true);
    if (wasWrong)
      about(logger, { topic: topicName }).warn(
        `${name} had a wrong list of transactions from an earlier release, which is now repaired from its log. ` +
          'Run `pyralog cluster verify` to compare its records with the other replicas',
      );
    done(null);
  });
}

/** Shows `repair` the batches from the start of the log up to `lastIndex`. */
function scan(
  { host, replays }: CheckContext,
  log: StoredLog,
  lastIndex: number,
  repair: TransactionRepair,
  done: (error: Error | null) => void,
): void {
  const { segments, startOffset } = log;
  const read = (index: number, take: Parameters<StoredLog['readHeads']>[1], attempt = 1): void =>
    replays.beginRead(() =>
      log.readHeads(index, (error, entries) => {
        if (error instanceof DiskError && attempt < READ_ATTEMPTS)
          host.monotonic.after(READ_BACKOFF_MS, () => read(index, take, attempt + 1));
        else take(error, entries);
        replays.endRead();
      }),
    );
  visitEntries(
    log,
    segments.findLast(({ nextOffset }) => nextOffset <= startOffset)?.nextIndex ?? log.firstIndex,
    ({ bytes, index, kind, nextOffset }) => {
      if (kind === EntryKind.batch && nextOffset > startOffset && index <= lastIndex) repair.visit(bytes);
    },
    done,
    read,
  );
}
