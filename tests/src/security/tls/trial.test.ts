import { tryHandshake } from '../../../../src/host/node/trial-handshake';
import { parsePrincipalRules } from '../../../../src/security/tls/principal-rules';
import { readOwnKey } from '../../../../src/security/tls/stores';
import { type CurrentTls, type LinkRequirements, runTrial } from '../../../../src/security/tls/trial';
import { certificateText } from '../../../support/certificates';

/** @param stores  The name of the key store, and then those of the trusted authorities. */
function tlsOf(stores: string): CurrentTls {
  const [own, ...trusted] = stores.split(' ').map(certificateText);
  return {
    rules: parsePrincipalRules('DEFAULT'),
    settings: {
      own: readOwnKey(Buffer.from(own!), { store: null, key: null }),
      trusted: trusted.join(''),
      versions: ['TLSv1.2', 'TLSv1.3'],
      ciphers: null,
      clientCertificates: 'required',
      checksHostName: true,
    },
  };
}

const anyPeer: LinkRequirements = { hosts: [], mayLink: null };

test.each<[string, string, string, LinkRequirements | null, RegExp]>([
  ['an authority is added', 'broker ca', 'broker ca other/ca', anyPeer, /^passed/],
  [
    'the key moves to a trusted authority',
    'broker ca other/ca',
    'other/broker ca other/ca',
    { hosts: ['127.0.0.1', 'unknown'], mayLink: () => true },
    /^passed/,
  ],
  [
    'the key moves to an unknown authority',
    'broker ca',
    'other/broker ca',
    anyPeer,
    /^failed.*the server is rejected/,
  ],
  ['the authority in use is removed', 'broker ca', 'broker other/ca', anyPeer, /^failed/],
  [
    'both stores change at once',
    'broker ca',
    'other/broker other/ca',
    anyPeer,
    /^incompatible.*first add it/,
  ],
  [
    'the old authority goes too early',
    'broker ca other/ca',
    'other/broker other/ca',
    anyPeer,
    /^incompatible/,
  ],
  [
    'the certificate is only for servers',
    'broker ca chain/issuing',
    'chain/server-only ca chain/issuing',
    anyPeer,
    /^failed.*clientAuth$/,
  ],
  ['the certificate is only for clients', 'broker ca', 'alice ca', null, /^failed.*serverAuth$/],
  ['a listener for clients gets another authority', 'broker ca', 'other/broker ca', null, /^passed/],
  ['the present settings fail too', 'broker other/ca', 'other/broker ca', anyPeer, /^passed/],
  [
    'the host name is lost',
    'broker ca',
    'alice ca',
    { ...anyPeer, hosts: ['localhost'] },
    /not valid for localhost/,
  ],
  ['the address is lost', 'broker ca', 'alice ca', { ...anyPeer, hosts: ['127.0.0.1'] }, /not valid for 127/],
  [
    'the principal changes',
    'bob ca',
    'alice ca',
    { hosts: [], mayLink: (user) => user === 'CN=bob' },
    /"User:CN=alice", who lacks/,
  ],
  [
    'neither principal is known to be allowed',
    'bob ca',
    'alice ca',
    { hosts: [], mayLink: () => false },
    /^passed/,
  ],
])('%s', async (_name, present, next, links, expected) => {
  const outcome = new Promise((resolve) =>
    runTrial(
      {
        present: tlsOf(present),
        next: tlsOf(next),
        links,
        tryHandshake: (client, server, done) => tryHandshake(client, server, Date.now(), done),
      },
      (failure) =>
        resolve(
          failure === null
            ? 'passed'
            : `${failure.isOnlyIncompatible ? 'incompatible' : 'failed'}: ${failure.reason}`,
        ),
    ),
  );
  expect(await outcome).toMatch(expected);
});

test('a handshake is not cut short on a machine that needs longer than the timeout for each step', async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
  try {
    const { settings } = tlsOf('broker ca');
    const done = jest.fn();
    tryHandshake(settings, settings, Date.now(), done);
    while (done.mock.calls.length === 0) {
      jest.advanceTimersToNextTimer();
      await new Promise(setImmediate);
    }
    expect(done.mock.calls).toEqual([[null]]);
  } finally {
    jest.useRealTimers();
  }
});
