import { ApiVersionsRequest, ErrorCode } from '../../../protocol';
import { elapse, elapseUntil } from '../../support/memory-client';
import { servedVersions } from '../../support/simulated-broker';
import {
  connectAs,
  createToken,
  expireToken,
  HOUR_MS,
  logInWithToken,
  renewToken,
  startWithTokens,
} from '../../support/tokens';

test('the owner can expire a token at once or after a period, which also ends its sessions', async () => {
  const broker = await startWithTokens();
  const { tokens } = broker.broker.services;
  const alice = await connectAs(broker, 'alice');
  for (const version of servedVersions(40)) {
    const { hmac } = await createToken(broker, alice);
    expect((await expireToken(broker, alice, hmac, -1, version)).errorCode).toBe(0);
    const again = await expireToken(broker, alice, hmac, -1, version);
    expect(again.errorCode).toBe(ErrorCode.DELEGATION_TOKEN_NOT_FOUND);
  }
  expect([...tokens.all]).toEqual([]);

  const token = await createToken(broker, alice);
  const others = await expireToken(broker, await connectAs(broker, 'bob'), token.hmac, -1);
  expect(others.errorCode).toBe(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH);
  expect((await expireToken(broker, alice, token.hmac, 2_000)).errorCode).toBe(0);
  const client = await broker.connect();
  expect(await logInWithToken(broker, token, client)).toBe(0);
  await elapse(broker.world, 3_000, 100);
  expect(await logInWithToken(broker, token)).toBe(ErrorCode.SASL_AUTHENTICATION_FAILED);
  expect((await renewToken(broker, alice, token.hmac, -1)).errorCode).toBe(
    ErrorCode.DELEGATION_TOKEN_EXPIRED,
  );
  const late = await expireToken(broker, alice, token.hmac, 9_000);
  expect(late.errorCode).toBe(ErrorCode.DELEGATION_TOKEN_EXPIRED);
  client.send(ApiVersionsRequest, 0, {});
  await elapseUntil(broker.world, () => client.isClosed);
  expect([...tokens.all]).toHaveLength(1);
  await elapse(broker.world, HOUR_MS, 60_000);
  expect([...tokens.all]).toEqual([]);
});
