import { recordJson } from '../../../../src/client/consume/record-lines';
import type { Framing } from '../../../../src/text/framing-names';

test.each<[Framing | undefined, boolean, Framing | undefined]>([
  [undefined, false, undefined],
  ['confluent', false, undefined],
  ['apicurio', false, 'apicurio'],
  ['confluent-header', true, undefined],
  ['confluent', true, 'confluent'],
])('the framing %s, with a schema in a header: %s, is printed as %s', (valueFraming, hasHeader, expected) => {
  const headers = hasHeader ? [{ key: '__value_schema_id', value: Buffer.of(0, 0, 0, 0, 1) }] : [];
  const record = { topic: 't', partition: 0, offset: 0, timestamp: 0, key: null, value: null, headers };
  expect(JSON.parse(recordJson({ ...record, valueFraming })).valueFraming).toBe(expected);
});
