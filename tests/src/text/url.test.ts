import { parseHttpAddress, withoutUserInfo } from '../../../src/text/url';

test.each([
  ['https://me:secret@host/keys', 'https://[hidden]@host/keys'],
  ['see https://me:a/b@c@host and http://host', 'see https://[hidden]@host and http://host'],
  ['file:///keys/@scope/keys.json', 'file:///keys/@scope/keys.json'],
])('%s is shown as %s', (text, expected) => {
  expect(withoutUserInfo(text)).toBe(expected);
});

test.each([
  ['localhost:9644', 'http://localhost:9644/'],
  [' http://127.0.0.1:9644/ ', 'http://127.0.0.1:9644/'],
  ['HTTPS://[::1]:9644/kafka', 'https://[::1]:9644/kafka'],
  ['PLAINTEXT://localhost:9092', undefined],
  ['localhost:port', undefined],
  ['', undefined],
])('the HTTP address %j is read as %s', (text, expected) => {
  expect(parseHttpAddress(text)?.href).toBe(expected);
});
