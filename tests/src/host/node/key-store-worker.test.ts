import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeOnThread } from '../../../../src/host/node/key-store-worker';
import { decodeStore } from '../../../../src/security/tls/stores';

const encoded = {
  store: readFileSync('tests/src/security/tls/testdata/ec-openssl.p12'),
  passwords: { store: 'secret', key: null },
  withKeys: true,
};

const decodeWith = (program: string) =>
  new Promise((done) => decodeOnThread(encoded, (...result) => done(result), resolve('dist', program)));

test('the built thread decrypts a store as the main thread would', async () => {
  const expected = decodeStore(encoded);
  expect(expected.own).toHaveProperty('key');
  expect(await decodeWith('key-store-thread.js')).toEqual([null, expected]);
});

test('without its program there is no result and no error', async () => {
  expect(await decodeWith('missing.js')).toEqual([null, null]);
});
