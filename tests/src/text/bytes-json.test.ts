import { bytesJson } from '../../../src/text/bytes-json';

test.each([
  [null, { key: null }],
  [Buffer.from('\ufeffü\ufffd'), { key: '\ufeffü\ufffd' }],
  [Buffer.from([0xfc]), { keyBase64: '/A==' }],
])('%j is written without loss', (bytes, json) => {
  expect(bytesJson('key', bytes)).toEqual(json);
});
