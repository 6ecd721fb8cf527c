import { recordsOf } from '../../../protocol/batch';
import { EntryKind, type LogEntry, type StoredLog } from '../../../storage';
import type { DynamicSettings } from '../../config/broker-config';
import { ResourceType } from '../../config/config-entry';
import { visitEntries } from '../../partition/log/recovery';
import { decodeMetadataRecord } from '../records';

const PIECE_SIZE_BYTES = 1 << 20;

/**
 * The dynamic settings of a broker in its own copy of the metadata log, committed or not. A broker of a cluster needs
 * its altered certificates before it can reach the others and learn what is committed.
 */
export function readStoredSettings(
  log: StoredLog,
  nodeId: number,
  done: (settings: DynamicSettings) => void,
): void {
  const settings = { broker: new Map<string, string>(), cluster: new Map<string, string>() };
  const layers = new Map([
    [String(nodeId), settings.broker],
    ['', settings.cluster],
  ]);
  const visit = ({ bytes, kind }: LogEntry): void => {
    if (kind !== EntryKind.batch) return;
    for (const { offset, value } of recordsOf(bytes)) {
      const record = decodeMetadataRecord(value, offset);
      if (record.kind !== 'resource-config' || record.resourceType !== ResourceType.broker) continue;
      const layer = layers.get(record.resourceName);
      if (record.value === null) layer?.delete(record.name);
      else layer?.set(record.name, record.value);
    }
  };
  // Unreadable records are reported by the replay.
  visitEntries(
    log,
    log.firstIndex,
    visit,
    () => done(settings),
    (index, take) => log.readEntries(index, PIECE_SIZE_BYTES, take),
  );
}
