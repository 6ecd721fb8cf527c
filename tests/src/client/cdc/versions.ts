import type { Version } from '../../../../src/client/cdc/table-versions';

/** An insert into the table `t`, unless the fields say otherwise. */
export const version = (fields: Partial<Version> = {}): Version => ({
  partition: 0,
  offset: 0,
  timestamp: 10,
  committedAtMs: null,
  position: null,
  table: 't',
  operation: 'create',
  row: '{"a":1}',
  shape: 1,
  ...fields,
});

export const PLACEHOLDER = '__debezium_unavailable_value';

/** The fields of a change that lacks the large value of the column `a`. */
export const PARTIAL = { row: JSON.stringify({ a: PLACEHOLDER }), hasPlaceholders: true } as const;
