// Clients give up after a failed authentication, and retry after a closed connection.
import { generateKeyPairSync } from 'node:crypto';
import {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
  ErrorCode,
  SaslAuthenticateRequest,
} from '../../../../protocol';
import { saltedPassword } from '../../../../src/security/sasl/scram';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { ClusterWorld } from '../../../support/cluster-world';
import { bearerMessage, signedJwt } from '../../../support/jwt';
import { elapse, MemoryClient } from '../../../support/memory-client';
import { exchange, handshakeApi, logIn } from '../../../support/sasl';
import { startOn } from '../../../support/simulated-broker';
import { waitUntil } from '../../../support/wait';

test.each([0, 1])('without keys, OAUTHBEARER after SaslHandshake v%i gets no error', async (version) => {
  const world = createWorld(1);
  const machine = new SimulatedMachine(world);
  const downloads: ((error: Error, text: null) => void)[] = [];
  machine.host.web.get = (_url, _options, done) => void downloads.push(done);
  const broker = await startOn(world, machine, {
    listeners: 'SASL_PLAINTEXT://:9092',
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': 'https://provider.test/keys',
    'sasl.oauthbearer.allow.unverified.audience': 'true',
    'sasl.oauthbearer.allow.unverified.issuer': 'true',
  });
  const handshake = (client: MemoryClient) =>
    exchange(world, client, handshakeApi, version, { mechanism: 'OAUTHBEARER' });
  const early = await broker.connect();
  expect(await handshake(early)).toMatchObject({ errorCode: ErrorCode.NONE });
  const token = signedJwt({ alg: 'EdDSA' }, { sub: 'a' }, generateKeyPairSync('ed25519').privateKey);
  const authBytes = bearerMessage(token);
  if (version === 0) early.sendBytes(Buffer.concat([Buffer.of(0, 0, 0, authBytes.length), authBytes]));
  else early.send(SaslAuthenticateRequest, 1, { authBytes });
  await elapse(world, 1_000);
  expect([early.isClosed, early.frames]).toEqual([false, []]);

  await waitUntil('the close', async () => {
    downloads.shift()?.(new Error('status 503'), null);
    await elapse(world, 200);
    return early.isClosed;
  });
  expect(early.frames).toEqual([]);
  // KafkaJS would not retry a connection that closes after its token.
  expect(await handshake(await broker.connect())).toBeNull();
  expect(broker.lines).toContainEqual(expect.stringMatching(/Closing the connection.*cannot be downloaded/));
});

describe('a SCRAM user that broker 3 has missed', () => {
  const mechanism = 'SCRAM-SHA-256';
  const SASL_PORT = 9094;
  let cluster: ClusterWorld;

  beforeEach(async () => {
    const config = {
      listeners: `PLAINTEXT://:9092,SASL_PLAINTEXT://:${SASL_PORT},CONTROLLER://:9093`,
      'controller.listener.names': 'CONTROLLER',
      'listener.security.protocol.map':
        'PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      'sasl.enabled.mechanisms': mechanism,
    };
    cluster = new ClusterWorld({ config });
    await cluster.start();
  });

  async function addUser(): Promise<void> {
    const salt = Buffer.from('salt');
    const user = { name: 'alice', mechanism: 1, iterations: 4096, salt };
    const upsertions = [{ ...user, saltedPassword: saltedPassword(mechanism, 'secret', salt, 4096) }];
    const { results } = await cluster.request(
      1,
      AlterUserScramCredentialsRequest,
      AlterUserScramCredentialsResponse,
      0,
      { deletions: [], upsertions },
    );
    expect(results[0]!.errorCode).toBe(ErrorCode.NONE);
  }

  /** null: the connection has closed without an error. */
  async function logInAt(nodeId: number, password: string): Promise<number | null> {
    const client = await MemoryClient.connect(cluster.world, SASL_PORT, `10.0.0.${nodeId}`);
    return (await logIn(cluster.world, client, { mechanism, user: 'alice', password }))?.errorCode ?? null;
  }

  function cutOff(): void {
    for (const nodeId of [1, 2]) cluster.world.network.block('10.0.0.3', `10.0.0.${nodeId}`);
  }

  test('is not rejected there while that broker is cut off', async () => {
    cutOff();
    await cluster.untilTrue(() => cluster.broker(3).services.fitness.isOutdated, 30_000);
    await addUser();
    expect([await logInAt(3, 'secret'), await logInAt(3, 'wrong')]).toEqual([null, null]);
    expect([await logInAt(1, 'secret'), await logInAt(1, 'wrong')]).toEqual([
      ErrorCode.NONE,
      ErrorCode.SASL_AUTHENTICATION_FAILED,
    ]);
  });

  // Sarama used to begin with SaslHandshake, as brokers do.
  test('waits for the start of that broker, even without ApiVersions', async () => {
    await cluster.stop(3);
    await addUser();
    cutOff();
    const started = cluster.launch(3);
    await cluster.pass(100);
    cluster.node(1).machine.host.monotonic.after(500, () => cluster.world.network.heal());
    expect(await logInAt(3, 'secret')).toBe(ErrorCode.NONE);
    await cluster.until(started);
  });
});
