import { TestRegistry } from './support/memory-store';

const tagged = (...tags: string[]) => ({ 'confluent:tags': tags });
const entity = (kind: string, entityPath: string, ...tags: string[]) => ({
  schemaEntity: { entityPath, entityType: `sr_${kind}` },
  tags,
});

const AVRO_LINE = {
  type: 'record',
  name: 'Line',
  fields: [{ name: 'card', type: ['string', 'Order'], ...tagged('PII', 'PCI') }],
};
const AVRO = JSON.stringify({
  type: 'record',
  name: 'shop.Order',
  ...tagged('SALES'),
  fields: [{ name: 'lines', type: ['null', { type: 'array', items: AVRO_LINE }] }],
});
const JSON_LINE = { properties: { card: { type: 'object', ...tagged('PII', 'PCI') } } };
const JSON_SCHEMA = JSON.stringify({
  ...tagged('SALES'),
  properties: { lines: { items: { oneOf: [{ type: 'null' }, JSON_LINE] } } },
});
const PROTOBUF = `syntax = "proto3"; package shop; import "confluent/meta.proto";
  message Order {
    option (confluent.message_meta).tags = "SALES";
    message Line { string card = 1 [(confluent.field_meta) = { tags: ["PII", "PCI"] }]; }
  }`;

test.each([
  ['AVRO', AVRO, 'shop.Order', 'shop.Line.card'],
  ['JSON', JSON_SCHEMA, 'object', 'object.lines.array.oneof.1.object.card'],
  ['PROTOBUF', PROTOBUF, 'Order', 'Order.Line.card'],
])(
  'findTags lists the tagged records and fields of %s',
  async (schemaType, schema, recordPath, fieldPath) => {
    const registry = new TestRegistry();
    await registry.call('POST /subjects/a/versions', { schemaType, schema });
    const field = entity('field', fieldPath, 'PII', 'PCI');
    expect(await registry.call('GET /schemas/ids/1?findTags=*')).toMatchObject({
      schemaTags: [entity('record', recordPath, 'SALES'), field],
    });
    expect(await registry.call('GET /subjects/a/versions/1?findTags=X&findTags=PCI')).toMatchObject({
      schemaTags: [field],
    });
    expect(await registry.call('GET /schemas/ids/1?findTags=X')).toEqual(
      await registry.call('GET /schemas/ids/1'),
    );
  },
);

test('findTags names the limit when long paths multiply', async () => {
  const registry = new TestRegistry();
  const properties = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [index, tagged('PII')]));
  const schema = JSON.stringify({ properties: { ['x'.repeat(6000)]: { properties } } });
  await registry.call('POST /subjects/a/versions', { schemaType: 'JSON', schema });
  expect(await registry.send('GET /schemas/ids/1?findTags=PII')).toMatchObject({
    status: 422,
    text: expect.stringContaining('limit of 524288 characters'),
  });
});
