import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerProcess, killBrokers } from '../../../support/broker-process';
import { waitUntil } from '../../../support/wait';

const SESSION_MS = 500;

const int = (value: number): Buffer => Buffer.from(Int32Array.of(value).buffer).swap32();
const sized = (...parts: Buffer[]): Buffer => Buffer.concat([int(Buffer.concat(parts).length), ...parts]);

/** ZooKeeper's sessions, ephemeral sequential nodes in the root, and listings. A node outlives its connection for two listings. */
class Zookeeper {
  readonly nodes = new Set(['zookeeper', 'brokers']);
  readonly sockets = new Set<Socket>();
  readonly server: Server = createServer((socket) => this.#serve(socket));
  errorCode = 0;
  #sequence = 0;
  readonly #listingsLeft = new Map<string, number>();

  get claims(): string[] {
    return [...this.nodes].slice(2);
  }

  #list(): Buffer[] {
    for (const [name, left] of this.#listingsLeft) {
      if (left === 0) this.nodes.delete(name);
      else this.#listingsLeft.set(name, left - 1);
    }
    return [int(this.nodes.size), ...[...this.nodes].map((name) => sized(Buffer.from(name)))];
  }

  #serve(socket: Socket): void {
    this.sockets.add(socket.setNoDelay().on('error', () => {}));
    const send = (...parts: Buffer[]): void => {
      const frame = sized(...parts);
      socket.write(frame.subarray(0, 2), () => socket.write(frame.subarray(2)));
    };
    socket.once('data', () => {
      send(int(0), int(SESSION_MS), Buffer.alloc(8), sized(Buffer.alloc(16)));
      socket.on('data', (request: Buffer) => {
        const header = [request.subarray(4, 8), Buffer.alloc(8), int(this.errorCode)];
        if (this.errorCode !== 0) return send(...header);
        if (request.readInt32BE(8) === 8) return send(...header, ...this.#list());
        const prefix = request.toString('utf8', 17, 16 + request.readInt32BE(12));
        const name = prefix + String(this.#sequence++).padStart(10, '0');
        this.nodes.add(name);
        socket.once('close', () => this.#listingsLeft.set(name, 2));
        send(...header, sized(Buffer.from(`/${name}`)));
      });
    });
  }
}

let folder: string;
let zookeeper: Zookeeper;
let address: string;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-claim-'));
  zookeeper = new Zookeeper();
  await once(zookeeper.server.listen(0, '127.0.0.1'), 'listening');
  address = `127.0.0.1:${(zookeeper.server.address() as AddressInfo).port}`;
});

afterEach(async () => {
  await killBrokers();
  zookeeper.server.close();
  rmSync(folder, { recursive: true });
});

const launch = (name: string, chroot = ''): BrokerProcess =>
  new BrokerProcess({
    args: ['--env', '--admin-port', '-1'],
    env: {
      HOSTNAME: name,
      KAFKA_ZOOKEEPER_CONNECT: address + chroot,
      KAFKA_LISTENERS: 'PLAINTEXT://127.0.0.1:0',
      KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${name}:9092`,
      KAFKA_LOG_DIRS: join(folder, name),
    },
  });

const serves = (broker: BrokerProcess): Promise<boolean> =>
  broker.serving().then(
    () => true,
    () => false,
  );

test('of the brokers that start together, one serves for each chroot, and the others name it', async () => {
  const names = ['red', 'green', 'blue'];
  const brokers = [
    launch('red', '/a'),
    launch('green', '/a/'),
    launch('blue', '/a'),
    launch('other', '/a/b'),
  ];
  const serving = await Promise.all(brokers.map(serves));
  expect([serving.filter(Boolean).length, serving[3]]).toEqual([2, true]);
  for (const refused of brokers.filter((_, at) => !serving[at])) {
    expect((await refused.exited).code).toBe(1);
    expect(refused.log()).toContain(
      `set KAFKA_CONTROLLER_QUORUM_VOTERS=1@${names[serving.indexOf(true)]}:9643 on each`,
    );
  }
});

test('the claim of a killed broker does not stop a new one', async () => {
  const first = launch('first');
  await first.serving();
  await first.kill();
  expect(await serves(launch('second'))).toBe(true);
});

test('a broker with data starts beside another cluster, and the new one reports that', async () => {
  const old = launch('old');
  await old.serving();
  await old.stop();
  const fresh = launch('fresh');
  await fresh.serving();
  await launch('old').serving();
  await fresh.waitForLog(/Another cluster has the same KAFKA_ZOOKEEPER_CONNECT/);
});

test('a broker does not wait for a ZooKeeper that is still starting, and reports the cluster that it finds later', async () => {
  // The broker takes this spelling of 127.0.0.1 for the name of another service.
  address = address.replace('127', '0x7f');
  zookeeper.nodes.add('pyralog;;1@first:9643;0');
  zookeeper.server.prependOnceListener('connection', (socket) => socket.destroy());
  const second = launch('second');
  expect(await serves(second)).toBe(true);
  await second.waitForLog(/Another cluster has the same KAFKA_ZOOKEEPER_CONNECT/);
});

test('a broker starts if ZooKeeper rejects it, and renews its claim when that ends or the connection breaks', async () => {
  zookeeper.errorCode = -102;
  await launch('first').serving();
  zookeeper.errorCode = 0;
  const claim = await waitUntil('a claim', () => zookeeper.claims[0] ?? null);
  for (const socket of zookeeper.sockets) socket.destroy();
  await waitUntil('another claim', () => zookeeper.claims.some((other) => other !== claim));
  expect(await serves(launch('second'))).toBe(false);
});
