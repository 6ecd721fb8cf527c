import type { RunningBroker } from '../../broker/broker';
import type { ReadRecord } from '../../client/consume/reader';
import type { ProducedRecord } from '../../client/produce/producer';

export const SIDES = ['key', 'value'] as const;
export type Side = (typeof SIDES)[number];

/** Converts between JSON and the formats of the schema registry. Expected errors have a `code`. */
export interface RecordSchemas {
  /** @param record  Has JSON on this side. @param schema  The fields of `keySchema` or `valueSchema`. */
  encode(record: ProducedRecord, side: Side, schema: object, topic: string): Promise<ProducedRecord>;
  /** null if the bytes name no schema. */
  decode(
    record: ReadRecord,
    side: Side,
  ): Promise<{ readonly json: string } | { readonly problem: string } | null>;
}

/** The code is loaded only for tests that use schemas. */
export type LoadSchemas = (broker: RunningBroker) => Promise<RecordSchemas>;
