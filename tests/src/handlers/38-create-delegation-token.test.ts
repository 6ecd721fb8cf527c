import { CreateDelegationTokenRequest, CreateDelegationTokenResponse, ErrorCode } from '../../../protocol';
import { servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { connectAs, createToken, HOUR_MS, logInWithToken, startWithTokens } from '../../support/tokens';

test('a client logs in with its token, also after a restart and a snapshot', async () => {
  let broker = await startWithTokens({ 'metadata.log.max.record.bytes.between.snapshots': '1' });
  const alice = await connectAs(broker, 'alice');
  for (const version of servedVersions(38)) {
    const { errorCode, principalName } = await createToken(broker, alice, { version });
    expect([errorCode, principalName]).toEqual([0, 'alice']);
  }
  const token = await createToken(broker, alice, { maxLifetimeMs: HOUR_MS });
  expect(token.expiryTimestampMs - token.issueTimestampMs).toBe(HOUR_MS);
  expect(token.maxTimestampMs).toBe(token.expiryTimestampMs);
  for (let start = 0; start < 2; start++) {
    expect(await logInWithToken(broker, token)).toBe(0);
    const wrong = { ...token, hmac: Buffer.alloc(64) };
    expect(await logInWithToken(broker, wrong)).toBe(ErrorCode.SASL_AUTHENTICATION_FAILED);
    const unknown = { ...token, tokenId: 'unknown' };
    expect(await logInWithToken(broker, unknown)).toBe(ErrorCode.SASL_AUTHENTICATION_FAILED);
    broker = await broker.restart('power');
  }
});

test('a token gets no other token', async () => {
  const broker = await startWithTokens();
  const token = await createToken(broker, await connectAs(broker, 'alice'));
  const client = await broker.connect();
  await logInWithToken(broker, token, client);
  const { errorCode, tokenId } = await createToken(broker, client);
  expect([errorCode, tokenId]).toEqual([ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, '']);
});

test('a client of unknown name gets none, nor does any client without a secret', async () => {
  const open = await startSimulatedBroker({ 'delegation.token.secret.key': 'x' });
  const requested = { ownerPrincipalName: null, ownerPrincipalType: null, renewers: [], maxLifetimeMs: -1 };
  const response = await open.request(
    CreateDelegationTokenRequest,
    CreateDelegationTokenResponse,
    3,
    requested,
  );
  expect(response.errorCode).toBe(ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  const disabled = await startWithTokens({ 'delegation.token.secret.key': '' });
  const { errorCode } = await createToken(disabled, await connectAs(disabled, 'alice'));
  expect(errorCode).toBe(ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED);
});

test('a token for another user needs the permission CreateTokens', async () => {
  const broker = await startWithTokens({
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:alice',
  });
  const forCarol = { owner: 'carol' };
  const refused = await createToken(broker, await connectAs(broker, 'bob'), forCarol);
  expect(refused.errorCode).toBe(ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED);
  const token = await createToken(broker, await connectAs(broker, 'alice'), forCarol);
  expect([token.principalName, token.tokenRequesterPrincipalName]).toEqual(['carol', 'alice']);
});

test("a token works if its lifetimes are Java's largest long", async () => {
  const longest = String(2n ** 63n - 1n);
  const first = await startWithTokens({
    'delegation.token.max.lifetime.ms': longest,
    'delegation.token.expiry.time.ms': longest,
  });
  const token = await createToken(first, await connectAs(first, 'alice'));
  expect(token).toMatchObject({
    errorCode: 0,
    expiryTimestampMs: BigInt(longest),
    maxTimestampMs: BigInt(longest),
  });
  expect(await logInWithToken(await first.restart('power'), token)).toBe(0);
});
