import { createSocket } from 'node:dgram';
import { promises as dns } from 'node:dns';
import { once } from 'node:events';
import { Kafka, logLevel } from 'kafkajs';
import { addressTimeoutMs, healthCommand, runHealth } from '../../../../src/cli/commands/health';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';
import { freePort } from '../../../support/ports';

const health = (servers: string, ...args: readonly string[]) =>
  runCommand(
    (command) => command.command('health', '', healthCommand, (argv) => runHealth(argv as never)),
    ['health', '-b', servers, '--timeout', '30000', ...args],
  );

test.each([
  ['full', /is healthy/],
  ['failing', /the disk takes no appends: .*EIO.*exit 1\n$/s],
] as const)(
  'health after the disk fault `%s`',
  async (disk, output) => {
    const broker = await Broker.start({ testControls: true });
    const address = `127.0.0.1:${broker.port}`;
    const producer = new Kafka({
      brokers: [address],
      logLevel: logLevel.NOTHING,
      retry: { retries: 2 },
    }).producer();
    const send = () =>
      producer.send({ topic: 't', timeout: 1_000, messages: [{ value: Buffer.alloc(200_000) }] });
    try {
      await producer.connect();
      await send();
      broker.test.fault({ disk });
      await expect(send()).rejects.toThrow();
      expect(await health(address)).toMatch(output);
    } finally {
      await producer.disconnect();
      // A stop reports the failed disk.
      await broker.stop().catch(() => {});
    }
  },
  60_000,
);

test('health checks the first broker of a list, and says so if that one does not respond', async () => {
  const broker = await Broker.start();
  try {
    const [up, down] = [`127.0.0.1:${broker.port}`, `127.0.0.1:${await freePort()}`];
    expect(await health(`${up},${down}`)).toMatch(/^\S+ is healthy.*\n$/);
    expect(await health(`${down},${up}`)).toMatch(/refused\n! Only the first broker .*\nexit 1\n$/);
    expect(await health(down)).toMatch(/refused\nexit 1\n$/);
  } finally {
    await broker.stop();
  }
}, 60_000);

const advertising = (address: string) =>
  Broker.start({ config: { 'advertised.listeners': `PLAINTEXT://${address}` } });

test('a wrong advertised address is a warning, which leaves the exit code as it is', async () => {
  const closed = `127.0.0.1:${await freePort()}`;
  await using broker = await advertising(closed);
  const address = `127.0.0.1:${broker.port}`;
  expect((await health(address)).replace(/\d+ ms/, 'N ms').split('\n')).toEqual([
    `${address} is healthy, responded in N ms`,
    expect.stringContaining(
      `! warning: Broker 1 responds at ${address}, but it tells clients to connect to ${closed}`,
    ),
    '',
  ]);
  expect(JSON.parse(await health(address, '--json'))).toMatchObject({
    healthy: true,
    addressProblem: { code: 'wrong-advertised-address' },
  });
}, 60_000);

test('health does not look up an advertised name while the name server is silent', async () => {
  const silent = createSocket('udp4').bind(0, '127.0.0.1');
  await once(silent, 'listening');
  const servers = dns.getServers();
  dns.setServers([`127.0.0.1:${silent.address().port}`]);
  try {
    // Without the guard, the system would resolve this number to 127.0.0.1, and the closed port would cause a warning.
    await using broker = await advertising(`2130706433:${await freePort()}`);
    expect(await health(`127.0.0.1:${broker.port}`)).toMatch(/^\S+ is healthy.*\n$/);
  } finally {
    dns.setServers(servers);
    silent.close();
  }
}, 60_000);

test('a silent advertised address cannot use up a probe of one second, unless the broker is slow too', () => {
  expect([20, 150, 5_000].map(addressTimeoutMs)).toEqual([200, 300, 1_000]);
});
