import { recordsOf } from '../../../protocol/batch';
import { EntryKind, type LogEntry, type StoredLog } from '../../../storage';
import { visitEntries } from '../../partition/log/recovery';
import { decodeMetadataRecord } from '../records';
import type { BrokerImage } from '../types';

const PIECE_SIZE_BYTES = 1 << 20;

/**
 * The registrations at the end of the metadata log, which a start does not know to be committed. Voters that the
 * configuration does not name must be reached before any of them is.
 *
 * @param isWhole  Reads the earlier ones too. The image may not have them until a leader has been heard.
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
  // The replay reports what cannot be read.
  visitEntries(
    log,
    fromIndex,
    visit,
    () => done(nodes.values()),
    (index, take) => log.readEntries(index, PIECE_SIZE_BYTES, take),
  );
}
