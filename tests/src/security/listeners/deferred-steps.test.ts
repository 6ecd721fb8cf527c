// OAUTHBEARER verifies signatures on Node's thread pool, so these tests wait in real time too.
import { generateKeyPairSync } from 'node:crypto';
import {
  ErrorCode,
  MetadataRequest,
  SaslAuthenticateRequest,
  SaslAuthenticateResponse,
} from '../../../../protocol';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { bearerMessage, jwkOf, signedJwt } from '../../../support/jwt';
import { decodeReply, elapse, type MemoryClient } from '../../../support/memory-client';
import { exchange, handshakeApi } from '../../../support/sasl';
import { type SimulatedBroker, startOn } from '../../../support/simulated-broker';
import { waitUntil } from '../../../support/wait';

const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const world = createWorld(1);
const machine = new SimulatedMachine(world);
let broker: SimulatedBroker;

beforeAll(async () => {
  const keySet = JSON.stringify({ keys: [jwkOf(publicKey)] });
  Object.assign(machine.host.files, { read: () => Buffer.from(keySet) });
  broker = await startOn(world, machine, {
    listeners: 'SASL_PLAINTEXT://:9092',
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': 'file:///keys',
    'sasl.oauthbearer.allow.unverified.audience': 'true',
    'sasl.oauthbearer.allow.unverified.issuer': 'true',
  });
});

const token = (header: object = {}): string =>
  signedJwt({ alg: 'ES256', ...header }, { sub: 'alice', iat: 1, exp: 8e12 }, privateKey);

/** Sends the message and, without waiting for its response, a Metadata request. */
async function pipeline(version: number, authBytes: Buffer): Promise<MemoryClient> {
  const client = await broker.connect();
  await exchange(world, client, handshakeApi, version, { mechanism: 'OAUTHBEARER' });
  const size = Buffer.alloc(4);
  size.writeInt32BE(authBytes.length);
  if (version === 0) client.sendBytes(Buffer.concat([size, authBytes]));
  else client.send(SaslAuthenticateRequest, 1, { authBytes });
  client.send(MetadataRequest, 9, { topics: null });
  return client;
}

const until = (isDone: () => boolean) =>
  waitUntil('the broker has responded', async () => {
    await elapse(world, 200, 10);
    return isDone();
  });

describe.each([0, 1])('after SaslHandshake v%i', (version) => {
  test('a request behind a valid token waits for the verification', async () => {
    const client = await pipeline(version, bearerMessage(token()));
    await until(() => client.frames.length === 2);
    expect(client.frames[1]!.includes('127.0.0.1')).toBe(true);
    expect(client.isClosed).toBe(false);
  });

  test('a token whose kid is an object is invalid, and closes only its connection', async () => {
    const client = await pipeline(version, bearerMessage(token({ kid: { toString: 0 } })));
    await until(() => client.isClosed);
    expect(client.frames[0]!.includes('{"status":"invalid_token"}')).toBe(true);
    expect(client.frames.some((frame) => frame.includes('127.0.0.1'))).toBe(false);
  });

  test('the reason for rejecting a token is logged although the client does not acknowledge it', async () => {
    const linesBefore = broker.lines.length;
    const withoutIat = signedJwt({ alg: 'ES256' }, { sub: 'alice', exp: 8e12 }, privateKey);
    const client = await pipeline(version, bearerMessage(withoutIat));
    await until(() => client.isClosed);
    expect(broker.lines.slice(linesBefore)).toContainEqual(
      expect.stringMatching(/Rejected the token from 192.0.2.1: .*"iat"/),
    );
  });

  test('a failure after the verification closes the connection', async () => {
    const client = await pipeline(version, bearerMessage(token(), 'bob'));
    await until(() => client.isClosed);
    const codes = client.frames.map((frame) => decodeReply(SaslAuthenticateResponse, 1, frame).errorCode);
    expect(codes).toEqual(version === 0 ? [] : [ErrorCode.SASL_AUTHENTICATION_FAILED]);
  });
});

test("the session lifetime fits Java's nanoseconds, however late the token expires", async () => {
  const client = await pipeline(1, bearerMessage(token()));
  await until(() => client.frames.length > 0);
  const { sessionLifetimeMs } = decodeReply(SaslAuthenticateResponse, 1, client.frames[0]!);
  expect(sessionLifetimeMs).toBe(100 * 365 * 86_400_000);
});
