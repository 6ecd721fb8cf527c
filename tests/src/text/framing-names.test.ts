import { isFraming } from '../../../src/text/framing-names';

test('only a framing that can put something before a Protobuf payload takes a suffix', () => {
  const valid = ['confluent', 'confluent+bare', 'apicurio-header+name-indexes', 'apicurio-json'];
  const invalid = ['', 'constructor', 'confluent+', 'confluent-header+name', 'apicurio-json+bare'];
  expect([...valid, ...invalid].filter(isFraming)).toEqual(valid);
});
