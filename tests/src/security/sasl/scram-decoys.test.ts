import { randomBytes } from 'node:crypto';
import { parseServerFirst, type ScramCredential } from '../../../../src/security/sasl/scram';
import { ScramDecoys } from '../../../../src/security/sasl/scram-decoys';
import { authenticateApi, exchange, handshakeApi } from '../../../support/sasl';
import { type SimulatedBroker, startSimulatedBroker } from '../../../support/simulated-broker';

const mechanism = 'SCRAM-SHA-512';

function decoysBeside(
  ...stored: readonly (readonly [salt: Buffer, iterations: number])[]
): readonly ScramCredential[] {
  const key = Buffer.alloc(64);
  const users = new Map(
    stored.map(([salt, iterations], index) => {
      const credential = { salt, iterations, storedKey: key, serverKey: key, decoyKey: key };
      return [`user-${index}`, { credentials: new Map([[mechanism, credential] as const]) }];
    }),
  );
  const decoys = new ScramDecoys({ bytes: randomBytes }, () => users);
  return Array.from({ length: 20 }, (_, index) => decoys.credentialOf(mechanism, `nobody-${index}`, false));
}

test.each([
  ["Kafka's tools", Buffer.from('9wz3k1p0qv7xj4m8r2t5y6u1c'), /^[0-9a-z]{23,26}$/],
  ['hexadecimal text', Buffer.from('00112233445566778899'), /^[0-9a-f]{20}$/],
  ['other text', Buffer.from('Some-Salt'), /^\w{9}$/],
  ['random bytes', Buffer.alloc(32, 200), /^(?=.*[^ -~]).{32}$/s],
])('decoys imitate the salts of %s, and the iteration count', (_, salt, pattern) => {
  const decoys = decoysBeside([salt, 8192]);
  for (const decoy of decoys) {
    expect(decoy.salt.toString('latin1')).toMatch(pattern);
    expect(decoy.iterations).toBe(8192);
  }
  expect(new Set(decoys.map((decoy) => decoy.salt.toString('hex'))).size).toBe(decoys.length);
});

test('every kind of stored credential occurs among the decoys', () => {
  const decoys = decoysBeside([Buffer.alloc(24, 200), 4096], [Buffer.alloc(16, 200), 8192]);
  expect(new Set(decoys.map(({ iterations, salt }) => `${salt.length} ${iterations}`))).toEqual(
    new Set(['24 4096', '16 8192']),
  );
});

test('credentials without a key still get decoys, which differ by name and do not change', () => {
  const key = Buffer.alloc(64);
  const credential = { salt: Buffer.alloc(24, 200), iterations: 8192, storedKey: key, serverKey: key };
  const users = new Map([['alice', { credentials: new Map([[mechanism, credential] as const]) }]]);
  const decoys = new ScramDecoys({ bytes: randomBytes }, () => users);
  const [first, other, again] = ['a', 'b', 'a'].map((name) => decoys.credentialOf(mechanism, name, false));
  expect([first!.iterations, first!.salt.length, again]).toEqual([8192, 24, first]);
  expect(other).not.toEqual(first);
});

describe('a broker', () => {
  const settings = {
    listeners: 'SASL_PLAINTEXT://:9092',
    'sasl.enabled.mechanisms': 'SCRAM-SHA-256,SCRAM-SHA-512',
    'initial.scram.users': `${mechanism}=[name=alice,password=secret]`,
  };
  let broker: SimulatedBroker;
  beforeAll(async () => {
    broker = await startSimulatedBroker(settings);
  });

  async function challenge(message: string, name = mechanism) {
    const client = await broker.connect();
    await exchange(broker.world, client, handshakeApi, 1, { mechanism: name });
    return (await exchange(broker.world, client, authenticateApi, 1, { authBytes: Buffer.from(message) }))!;
  }
  const saltOf = async (user: string, extensions = '', name = mechanism): Promise<Buffer> =>
    parseServerFirst((await challenge(`n,,n=${user},r=a${extensions}`, name)).authBytes)!.salt;

  test('rejects a foreign authorization id alike for known and unknown users', async () => {
    expect(await challenge('n,a=other,n=nobody,r=a')).toEqual(await challenge('n,a=other,n=alice,r=a'));
  });

  test('gives an unknown name another salt as a token and for each mechanism, as it does a known one', async () => {
    const salt = await saltOf('nobody');
    expect(salt).toHaveLength((await saltOf('alice')).length);
    expect((await saltOf('nobody', ',tokenauth=true')).subarray(0, 8)).not.toEqual(salt.subarray(0, 8));
    expect(await saltOf('nobody', '', 'SCRAM-SHA-256')).not.toEqual(salt);
  });

  test('gives an unknown name the same salt after a restart', async () => {
    const salt = await saltOf('nobody');
    broker = await broker.restart('process', settings);
    expect(await saltOf('nobody')).toEqual(salt);
  });
});
