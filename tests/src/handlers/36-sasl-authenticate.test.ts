import {
  ErrorCode,
  MetadataRequest,
  MetadataResponse,
  SaslAuthenticateRequest,
  SaslAuthenticateResponse,
} from '../../../protocol';
import { authenticateApi, exchange, handshakeApi, logIn, nextFrame, plainListener } from '../../support/sasl';
import { servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

const metadataApi = [MetadataRequest, MetadataResponse] as const;
const alice = { mechanism: 'PLAIN', user: 'alice', password: 'secret' };

test('without SASL every version is told that nothing has begun', async () => {
  const broker = await startSimulatedBroker();
  for (const version of servedVersions(36)) {
    const authBytes = Buffer.from('\0user\0password');
    const response = await broker.request(SaslAuthenticateRequest, SaslAuthenticateResponse, version, {
      authBytes,
    });
    expect(response).toMatchObject({
      errorCode: ErrorCode.ILLEGAL_SASL_STATE,
      errorMessage: 'SaslAuthenticate requires a preceding SaslHandshake.',
    });
    expect(response.authBytes).toHaveLength(0);
  }
});

test('every version logs in, and then serves', async () => {
  const { connect, world } = await startSimulatedBroker(plainListener);
  for (const version of servedVersions(36)) {
    const client = await connect();
    expect(await logIn(world, client, alice, version)).toMatchObject({ errorCode: 0, errorMessage: null });
    expect((await exchange(world, client, metadataApi, 9, { topics: null }))?.brokers).toHaveLength(1);
    const again = await exchange(world, client, authenticateApi, version, { authBytes: Buffer.alloc(0) });
    expect(again?.errorCode).toBe(ErrorCode.ILLEGAL_SASL_STATE);
  }
});

// The same for both, so that a client does not learn which names exist.
test('a wrong password and an unknown user get the same answer, late, and the connection closes', async () => {
  const { connect, lines, world } = await startSimulatedBroker(plainListener);
  for (const login of [
    { ...alice, password: 'x' },
    { ...alice, password: 'secre' },
    { ...alice, user: 'x' },
  ]) {
    const client = await connect();
    const startMs = world.scheduler.nowMs;
    expect(await logIn(world, client, login)).toMatchObject({
      errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
      errorMessage: 'Authentication failed: Invalid username or password',
    });
    expect(world.scheduler.nowMs - startMs).toBeGreaterThan(100);
    expect(await nextFrame(world, client)).toBeNull();
  }
  expect(lines[0]).toMatch(
    /from 192.0.2.1: authentication with PLAIN has failed: user alice or the password/,
  );
  expect(lines.join()).not.toContain('secret');
});

test('a request of another API during authentication gets an error response of that API', async () => {
  const { connect, world } = await startSimulatedBroker(plainListener);
  const client = await connect();
  await exchange(world, client, handshakeApi, 1, { mechanism: 'PLAIN' });
  const response = await exchange(world, client, metadataApi, 9, { topics: [{ name: 't' }] });
  expect(response?.topics).toMatchObject([{ errorCode: ErrorCode.ILLEGAL_SASL_STATE }]);
  expect(await nextFrame(world, client)).toBeNull();
});
