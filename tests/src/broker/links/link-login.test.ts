// What a broker proves to another before either tells the other anything.
import { withLogin } from '../../../../src/broker/links/link-login';
import { encodeHello, linkFormats } from '../../../../src/cluster/hello';
import type { Network, Stream, StreamHandler } from '../../../../src/host/host';
import type { SaslLogin } from '../../../../src/security/sasl/client';
import { Lifetime } from '../../../sim/scheduler';
import { alice, authorizerSettings, bob } from '../../../support/acls';
import { elapse, elapseUntil } from '../../../support/memory-client';
import { type SimulatedBroker, startSimulatedBroker } from '../../../support/simulated-broker';

const hello = encodeHello({
  nodeId: 2,
  incarnation: 'i',
  bootId: 'b',
  formats: linkFormats,
  clusterId: null,
  link: 0,
  host: '',
  port: 1,
});

const startVoter = (
  settings: Readonly<Record<string, string>> = authorizerSettings,
): Promise<SimulatedBroker> =>
  startSimulatedBroker({ ...settings, 'controller.quorum.voters': '1@localhost:9092' });

/** Sends a hello as another broker does. Returns the answer, or why there is none. */
async function greet({ machine, world }: SimulatedBroker, login: SaslLogin | null): Promise<string> {
  const memory = Buffer.alloc(4096);
  let response = '';
  const handler: StreamHandler = {
    readBuffer: () => memory,
    onData: (sizeBytes) => {
      response += memory.toString('latin1', 8, sizeBytes);
    },
    onClose: () => {
      if (response === '') response = 'closed';
    },
  };
  const connect: Network['connect'] = ({ port }, taker, done) =>
    world.network.connect({ address: machine.address, port, from: '192.0.2.2' }, new Lifetime(), taker, done);
  const dial = login === null ? connect : withLogin(connect, login, machine.host);
  dial(
    { host: 'one', port: 9092, timeoutMs: 1_000 },
    handler,
    (error: Error | null, stream: Stream | null) => {
      if (stream === null) response = error!.message;
      else stream.write([hello], () => {});
    },
  );
  await elapseUntil(world, () => response !== '');
  return response;
}

test('only a user who may act as a broker is answered', async () => {
  const broker = await startVoter();
  expect(await greet(broker, bob)).toContain('"refused":null,"nodeId":1');
  expect(await greet(broker, alice)).toBe('closed');
  expect(await greet(broker, null)).toBe('closed');
  expect(await greet(broker, { ...bob, password: 'x' })).toBe(
    'Authentication failed: Invalid username or password',
  );
  expect(await greet(broker, { ...bob, mechanism: 'SCRAM-SHA-256' })).toBe(
    'no login with SCRAM-SHA-256 there: it takes PLAIN',
  );
});

test('a refused broker is told to the log with the right that it lacks, and not at each attempt', async () => {
  const broker = await startVoter();
  const line =
    'User:alice from 192.0.2.2 may not act as a broker on listener SASL_PLAINTEXT: brokers need a user with the ClusterAction permission, or one of super.users';
  for (let attempt = 0; attempt < 3; attempt++) expect(await greet(broker, alice)).toBe('closed');
  expect(broker.lines).toEqual([line]);
  await elapse(broker.world, 600_000, 10_000);
  await greet(broker, alice);
  expect(broker.lines).toEqual([line, line]);
});

test('a listener without SASL says so', async () => {
  const broker = await startVoter({});
  expect(await greet(broker, bob)).toBe('no login with PLAIN there: it takes no login');
});

test.each([
  ['says nothing', Buffer.alloc(0), 'no login response within 1000 ms'],
  ['speaks another protocol', Buffer.from('HTTP/1.1 400'), 'invalid login response size of 1213486164 bytes'],
  ['sends an answer that is none', Buffer.from([0, 0, 0, 5, 0, 0, 0, 0, 0]), 'malformed login response'],
])('who %s is given up', async (_, bytes, message) => {
  const { machine, world } = await startVoter();
  const ends: string[] = [];
  let handler: StreamHandler | null = null;
  const stream = { write: () => {}, destroy: () => ends.push('destroyed') } as unknown as Stream;
  const connect: Network['connect'] = (_at, taker, done) => {
    handler = taker;
    done(null, stream);
  };
  const at = { host: 'one', port: 1, timeoutMs: 1_000 };
  withLogin(connect, bob, machine.host)(at, {} as StreamHandler, (error) => ends.push(error!.message));
  if (bytes.length > 0) {
    handler!.readBuffer().set(bytes);
    handler!.onData(bytes.length);
  }
  await elapse(world, 1_100, 100);
  handler!.onClose(null);
  expect(ends).toEqual(['destroyed', message]);
});
