import { ErrorCode, MetadataRequest, MetadataResponse } from '../../../../protocol';
import { elapse, type MemoryClient } from '../../../support/memory-client';
import { exchange, handshakeApi, logIn, nextFrame, plainListener } from '../../../support/sasl';
import { type SimulatedBroker, startSimulatedBroker } from '../../../support/simulated-broker';

const alice = { mechanism: 'PLAIN', user: 'alice', password: 'secret' };
const bob = { mechanism: 'PLAIN', user: 'bob', password: 'hidden' };

const serves = async ({ world }: SimulatedBroker, client: MemoryClient): Promise<boolean> =>
  (await exchange(world, client, [MetadataRequest, MetadataResponse], 9, { topics: null })) !== null;

// Such tokens are frames without the header of a request, and a failure has no answer.
test('after version 0 of SaslHandshake tokens come bare', async () => {
  const broker = await startSimulatedBroker(plainListener);
  const { connect, world } = broker;
  for (const [password, isRight] of [
    ['secret', true],
    ['x', false],
  ] as const) {
    const client = await connect();
    await exchange(world, client, handshakeApi, 0, { mechanism: 'PLAIN' });
    const token = Buffer.from(`\0alice\0${password}`);
    const size = Buffer.alloc(4);
    size.writeInt32BE(token.length);
    client.sendBytes(Buffer.concat([size, token]));
    expect((await nextFrame(world, client))?.length).toBe(isRight ? 0 : undefined);
    if (isRight) expect(await serves(broker, client)).toBe(true);
  }
});

test('a session ends at its age, unless the client authenticates again in time', async () => {
  const broker = await startSimulatedBroker({ ...plainListener, 'connections.max.reauth.ms': '5000' });
  const { connect, world } = broker;
  const [idle, lively] = [await connect(), await connect()];
  for (const client of [idle, lively])
    expect(await logIn(world, client, alice)).toMatchObject({ errorCode: 0, sessionLifetimeMs: 5000 });
  await elapse(world, 4_000, 100);
  expect(await serves(broker, idle)).toBe(true);
  expect(await logIn(world, lively, alice)).toMatchObject({ errorCode: 0, sessionLifetimeMs: 5000 });
  await elapse(world, 2_000, 100);
  expect(await serves(broker, idle)).toBe(false);
  expect(await serves(broker, lively)).toBe(true);
  expect(broker.lines.at(-1)).toMatch('the session of User:alice has expired');
});

test('the user stays the same, and the mechanism too', async () => {
  const settings = { ...plainListener, 'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256' };
  const broker = await startSimulatedBroker(settings);
  const { connect, world } = broker;
  const client = await connect();
  await logIn(world, client, alice);
  expect(await logIn(world, client, bob)).toMatchObject({
    errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
    errorMessage: 'Cannot change principals during re-authentication from User.alice: User.bob',
  });
  const other = await connect();
  await logIn(world, other, alice);
  expect(await logIn(world, other, { ...alice, mechanism: 'SCRAM-SHA-256' })).toMatchObject({
    errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
  });
  expect(broker.lines.at(-1)).toMatch('it has changed from PLAIN to SCRAM-SHA-256');
});

test('a client authenticates again at most once a second', async () => {
  const broker = await startSimulatedBroker(plainListener);
  const { connect, world } = broker;
  const client = await connect();
  await logIn(world, client, alice);
  await logIn(world, client, alice);
  const refused = await exchange(world, client, handshakeApi, 1, { mechanism: 'PLAIN' });
  expect(refused).toEqual({ errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] });
  expect(await serves(broker, client)).toBe(true);
});

test('a request before authentication may not be larger than a token', async () => {
  const broker = await startSimulatedBroker({ ...plainListener, 'sasl.server.max.receive.size': '1000' });
  const client = await broker.connect();
  client.sendBytes(Buffer.from([0, 0, 0x10, 0]));
  expect(await nextFrame(broker.world, client)).toBeNull();
});
