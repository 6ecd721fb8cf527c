import { recordsOf } from '../../../protocol/batch';
import { EntryKind, type LogEntry, type StoredLog } from '../../../storage';
import { visitEntries } from '../../partition/log/recovery';
import { decodeMetadataRecord } from '../records';
import type { BrokerImage } from '../types';

const PIECE_SIZE_BYTES = 1 << 20;

/**
 * The registrations at the end of the metadata log, which are not known to be committed at startup. Voters
 * that the configuration does not list must be reachable before any of these can commit.
 *
 * @param isWhole  Also reads earlier registrations, which the image may lack until a leader has been heard
 *   from.
 */
export function readUnappliedNodes(
  log: StoredLog,
  isWhole: boolean,
  done: (nodes: Iterable<BrokerImage>) => void,
): void {
  const nodes = new Map<number, BrokerImage>();
  const visit = ({ bytes, kind }: LogEntry): void => {
    if (kind !== EntryKind.batch) return;
    for (const { offset, value } of recordsOf(bytes)) {
      const record = decodeMetadataRecord(value, offset);
      if (record.kind === 'register-broker') nodes.set(record.broker.id, record.broker);
      else if (record.kind === 'unregister-broker') nodes.delete(record.broker.id);
    }
  };
  const fromIndex = isWhole ? log.firstIndex : Math.max(log.firstIndex, (log.savedState?.index ?? 0) + 1);
  // Unreadable records are reported by the replay.
  visitEntries(
    log,
    fromIndex,
    visit,
    () => done(nodes.values()),
    (index, take) => log.readEntries(index, PIECE_SIZE_BYTES, take),
  );
}
