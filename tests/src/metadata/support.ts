/** States of the metadata log for tests, built from replayed records as in the product. */

import { MetadataMachine } from '../../../src/metadata/log/machine';
import { encodeMetadataRecord, type MetadataRecord } from '../../../src/metadata/records';
import { granted } from '../../../src/quotas/client-quotas';

interface MachineState {
  readonly brokers?: readonly number[];
  /** Partition count by name; one replica each, on the first broker. */
  readonly topics?: Readonly<Record<string, number>>;
}

export const brokerRecord = (id: number, rack: string | null = null, hasRegistry?: true): MetadataRecord => ({
  kind: 'register-broker',
  broker: {
    id,
    incarnation: `00000000-0000-4000-8000-${id.toString(16).padStart(12, '0')}`,
    epoch: id,
    endpoints: [],
    rack,
    hasRegistry,
    isFenced: false,
  },
});

export function topicRecords(
  name: string,
  topicId: string,
  partitionCount: number,
  replicas: readonly number[],
) {
  const records: MetadataRecord[] = [{ kind: 'topic', name, topicId }];
  for (let index = 0; index < partitionCount; index++) {
    records.push({ kind: 'partition', topicId, index, replicas });
  }
  return records;
}

export const topicIdOf = (number: number): string =>
  `aaaaaaaa-0000-4000-8000-${number.toString().padStart(12, '0')}`;

/** Part of the controller's context: no client has a quota. */
export const free = { charge: () => granted };

export function metadataMachine({ brokers = [], topics = {} }: MachineState): MetadataMachine {
  const machine = new MetadataMachine('cluster', () => {});
  applyRecords(
    machine,
    brokers.map((id) => brokerRecord(id)),
  );
  for (const [number, [name, count]] of Object.entries(topics).entries()) {
    applyRecords(machine, topicRecords(name, topicIdOf(number), count, [brokers[0] ?? 1]));
  }
  return machine;
}

/** Applies and commits one batch. */
export function applyRecords(machine: MetadataMachine, records: readonly MetadataRecord[]): void {
  if (records.length === 0) return;
  let offset = machine.image.endOffset;
  for (const record of records) machine.replay({ key: null, value: encodeMetadataRecord(record) }, offset++);
  machine.endBatch(offset);
  machine.committed(offset);
}
