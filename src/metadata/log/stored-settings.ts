import { recordsOf } from '../../../protocol/batch';
import { EntryKind, type LogEntry, type StoredLog } from '../../../storage';
import type { DynamicSettings } from '../../config/broker-config';
import { ResourceType } from '../../config/config-entry';
import { visitEntries } from '../../partition/log/recovery';
import type { ScramCredential } from '../../security/sasl/scram';
import { decodeMetadataRecord } from '../records';

const PIECE_SIZE_BYTES = 1 << 20;

export interface StoredSettings extends DynamicSettings {
  /** By mechanism and user, separated by a space. */
  readonly credentials: ReadonlyMap<string, ScramCredential>;
}

/**
 * The dynamic settings and SCRAM users in a broker's own copy of the metadata log, committed or not. A broker of a cluster
 * needs its altered certificates and the users of the others before it can reach them and learn what is committed.
 */
export function readStoredSettings(
  log: StoredLog,
  nodeId: number,
  done: (settings: StoredSettings) => void,
): void {
  const settings = { broker: new Map<string, string>(), cluster: new Map<string, string>() };
  const credentials = new Map<string, ScramCredential>();
  const layers = new Map([
    [String(nodeId), settings.broker],
    ['', settings.cluster],
  ]);
  const visit = ({ bytes, kind }: LogEntry): void => {
    if (kind !== EntryKind.batch) return;
    for (const { offset, value } of recordsOf(bytes)) {
      const record = decodeMetadataRecord(value, offset);
      if (record.kind === 'scram-credential')
        credentials.set(`${record.mechanism} ${record.user}`, record.credential);
      if (record.kind === 'remove-scram-credential') credentials.delete(`${record.mechanism} ${record.user}`);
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
    () => done({ ...settings, credentials }),
    (index, take) => log.readEntries(index, PIECE_SIZE_BYTES, take),
  );
}
