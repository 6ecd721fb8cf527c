import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TlsSettings } from '../../../../src/host/host';
import { isSignedByNamesake } from '../../../../src/host/node/same-subject';
import { connectSecurely, contextOptions } from '../../../../src/host/node/secure-server';
import { tryHandshake } from '../../../../src/host/node/trial-handshake';
import { trustOf } from '../../../../src/host/node/trust';
import { certificateText } from '../../../support/certificates';

const text = (name: string): string => certificateText(`same-subject/${name}`);

const settingsOf = (own: string, trusted: string): TlsSettings => ({
  own: { key: text('key'), certificates: text(own) },
  trusted: text(trusted),
  versions: ['TLSv1.2', 'TLSv1.3'],
  ciphers: null,
  clientCertificates: 'required',
  checksHostName: true,
});

/** Why a broker that trusts `trusted` rejects a client with this certificate; null if it accepts it. */
const asClient = (certificate: string, trusted: string): Promise<string | null> =>
  new Promise((resolve) =>
    tryHandshake(settingsOf(certificate, 'ca'), settingsOf('good', trusted), Date.now(), resolve),
  );

/** Why a client that trusts `trusted` rejects a server with this certificate; null if it accepts it. */
async function asServer(certificate: string, trusted: string, checksHostName = true): Promise<string | null> {
  const server = createServer(contextOptions(settingsOf(certificate, 'ca'))).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const at = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const socket = connectSecurely({ ...settingsOf('good', trusted), checksHostName }, at, () => {});
  try {
    await once(socket, 'secureConnect');
    return null;
  } catch (error) {
    return (error as Error).message;
  } finally {
    socket.destroy();
    server.close();
  }
}

const EXPLAINED = /has the same subject as its issuer.*reissue the certificate/;

describe.each([
  ['a client', asClient],
  ['a server', asServer],
])('the certificate of %s with the subject of its authority', (_side, rejectionOf) => {
  test('is accepted', async () => {
    expect(await rejectionOf('good', 'ca')).toBeNull();
  });

  test.each([
    ['of-other', 'ca', EXPLAINED],
    ['sha1', 'ca', EXPLAINED],
    ['expired', 'ca', /expired/i],
    ['for-mail', 'ca', /purpose/i],
    ['critical', 'ca', /critical extension|UNSPECIFIED/],
    ['good', 'ca-expired', EXPLAINED],
    ['good', 'ca-constrained', EXPLAINED],
    ['good', 'ca-for-mail', EXPLAINED],
    ['good', 'ca-not-for-signing', EXPLAINED],
    ['good', 'not-a-ca', EXPLAINED],
    ['of-short', 'ca-short', EXPLAINED],
  ])('is rejected: %s, trusting %s', async (certificate, trusted, reason) => {
    expect(await rejectionOf(certificate, trusted)).toMatch(reason);
  });
});

test('the host name of such a server is checked, unless that is turned off', async () => {
  expect(await asServer('other-host', 'ca')).toMatch(/127\.0\.0\.1 is not in the cert's list/);
  expect(await asServer('other-host', 'ca', false)).toBeNull();
});

test('a short key is rejected, which newer versions of Node cannot even present', () => {
  const [certificate, trust] = [new X509Certificate(text('short')), trustOf(text('short'))];
  expect(certificate.verify(trust.certificates[1]!.publicKey)).toBe(true);
  expect(isSignedByNamesake(certificate, trust, Date.now())).toBe(false);
});
