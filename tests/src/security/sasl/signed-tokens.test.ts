// Signatures are verified on Node's thread pool, so the simulated time passes only while no verification is running.
import { generateKeyPairSync } from 'node:crypto';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import type { Deferred, Step } from '../../../../src/security/sasl/exchange';
import { EARLY_REFRESH_MS } from '../../../../src/security/sasl/key-source';
import { mechanismsOf } from '../../../../src/security/sasl/mechanisms';
import { WAITING_BYTES_MAX } from '../../../../src/security/sasl/signed-tokens';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { lineLogger } from '../../../support/fixtures';
import { bearerMessage, jwkOf, signedJwt } from '../../../support/jwt';
import { elapse } from '../../../support/memory-client';
import { waitUntil } from '../../../support/wait';

const PREFIX = 'sasl.oauthbearer.jwks.endpoint';
const newKey = (kid: string | undefined) => ({ kid, ...generateKeyPairSync('ed25519') });
const stranger = newKey('stranger');

/** A listener, and a provider that responds with the key that it has when a download begins. */
function started(seed: number, settings: Record<string, string> = {}, isDown = false) {
  const world = createWorld(seed);
  const { host } = new SimulatedMachine(world);
  const provider = { key: newKey('first'), isDown, isEmpty: false, delayMs: 3_000, downloadCount: 0 };
  host.web.get = (_url, _options, done) => {
    const { delayMs, isDown, isEmpty, key } = provider;
    const text = JSON.stringify({ keys: isEmpty ? [] : [{ ...jwkOf(key.publicKey), kid: key.kid }] });
    provider.downloadCount++;
    host.monotonic.after(delayMs, () => (isDown ? done(new Error('status 503'), null) : done(null, text)));
  };
  const config = defaultBrokerConfig({
    listeners: 'SASL_PLAINTEXT://:9092',
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.allow.unverified.audience': 'true',
    'sasl.oauthbearer.allow.unverified.issuer': 'true',
    [`${PREFIX}.url`]: 'https://provider.test/keys',
    ...settings,
  });
  const options = { config, host, logger: lineLogger([]), credentialOf: () => undefined };
  const mechanism = mechanismsOf('SASL_PLAINTEXT', options).byName.get('OAUTHBEARER')!;
  function begin({ kid, privateKey } = provider.key, padding = ''): { kind: Step['kind'] | null } {
    const token = signedJwt({ alg: 'EdDSA', kid }, { sub: 'alice', iat: 1, exp: 8e12, padding }, privateKey);
    const login = { kind: null as Step['kind'] | null };
    (mechanism.begin().take(bearerMessage(token)) as Deferred<Step>)(({ kind }) => (login.kind = kind));
    return login;
  }
  async function ended(logins: readonly ReturnType<typeof begin>[]) {
    const haveEnded = async (): Promise<boolean> => {
      if (logins.every(({ kind }) => kind !== null)) return true;
      await elapse(world, 1_000);
      return false;
    };
    await waitUntil('the logins', haveEnded, { intervalMs: 1 });
    return logins.map(({ kind }) => kind);
  }
  return { world, host, provider, mechanism, begin, ended };
}

test('a login waits for the first keys, and for those after a rotation', async () => {
  const { begin, ended, provider } = started(1);
  expect(await ended([begin(), begin(stranger)])).toEqual(['done', 'goes-on']);
  for (const kid of ['second', 'second', undefined]) {
    const old = provider.key;
    provider.key = newKey(kid);
    expect(await ended([begin()])).toEqual(['done']);
    expect(await ended([begin(old)])).toEqual(['goes-on']);
  }
});

test('an empty key set revokes the known keys, but rejects no token for good', async () => {
  const { begin, ended, mechanism, provider } = started(1);
  expect(await ended([begin()])).toEqual(['done']);
  provider.isEmpty = true;
  expect(await ended([begin(stranger)])).toEqual(['undecided']);
  expect(await ended([begin()])).toEqual(['undecided']);
  expect(mechanism.obstacle!()).toMatch(/cannot be downloaded/);
  provider.isEmpty = false;
  await waitUntil('the keys', async () => (await ended([begin()]))[0] === 'done', { intervalMs: 1 });
});

test('while the provider is down, a token that needs new keys is undecided', async () => {
  const { begin, ended, mechanism, provider } = started(1, {}, true);
  expect(mechanism.obstacle!()).toBeNull();
  expect(await ended([begin()])).toEqual(['undecided']);
  expect(mechanism.obstacle!()).toMatch(/cannot be downloaded/);
  provider.isDown = false;
  await waitUntil('the keys', async () => (await ended([begin()]))[0] === 'done', { intervalMs: 1 });
  provider.isDown = true;
  expect(await ended([begin(), begin(newKey('second'))])).toEqual(['done', 'undecided']);
  expect(mechanism.obstacle!()).toBeNull();
});

test('the tokens that wait have a limit', async () => {
  const { begin, ended, provider } = started(1);
  // A listener accepts no token that is much larger.
  const padding = 'x'.repeat(WAITING_BYTES_MAX / 32);
  // Base64 adds a third, so 24 tokens exceed the limit.
  const logins = Array.from({ length: 24 }, () => begin(provider.key, padding));
  await waitUntil('the limit', () => logins.some(({ kind }) => kind !== null), { intervalMs: 1 });
  expect((await ended(logins)).sort()).toEqual([...Array(23).fill('done'), 'undecided']);
});

test.each(['refresh.ms=0', 'refresh.ms=-1', 'retry.backoff.ms=-1', 'retry.backoff.max.ms=-1'])(
  '%s is refused',
  (setting) => {
    const [name, value] = setting.split('=');
    expect(() => started(1, { [`${PREFIX}.${name}`]: value! })).toThrow(`${setting}: expected at least`);
  },
);

test('backoffs of 0 do not make the downloads spin', async () => {
  const settings = { [`${PREFIX}.retry.backoff.ms`]: '0', [`${PREFIX}.retry.backoff.max.ms`]: '0' };
  const { provider, world } = started(1, settings, true);
  provider.delayMs = 1;
  await elapse(world, 20_000);
  expect(provider.downloadCount).toBeLessThan(25);
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'through rotations and outages, no valid token is rejected and no forged one accepted (seed %i)',
  async (seed) => {
    const { begin, ended, host, provider, world } = started(seed, {}, seed % 2 === 0);
    const below = (bound: number): number => host.random.below(bound);
    const startMs = host.monotonic.nowMs();
    let hasBeenDown = provider.isDown;
    for (let round = 0; round < 8; round++) {
      // A download that a forged token has caused may be running when the key changes.
      const forged = [begin(stranger)];
      await elapse(world, below(2) * below(4_000));
      if (below(2) === 0) provider.key = newKey([undefined, provider.key.kid, `key-${round}`][below(3)]);
      provider.delayMs = [1, 500, 8_000][below(3)]!;
      provider.isDown = round > 3 && below(3) === 0;
      hasBeenDown ||= provider.isDown;
      forged.push(begin({ ...stranger, kid: provider.key.kid }));
      const [valid] = await ended([begin()]);
      expect(hasBeenDown ? ['done', 'undecided'] : ['done']).toContain(valid);
      expect(await ended(forged)).not.toContain('done');
    }
    if (!hasBeenDown)
      expect(provider.downloadCount).toBeLessThan(2 + (host.monotonic.nowMs() - startMs) / EARLY_REFRESH_MS);
  },
);
