import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { BrokerProcess, killBrokers } from './broker-process';
import { ephemeralRange, freePorts, type PortRange } from './ports';

afterEach(killBrokers);

const portsModule = buildSync({
  entryPoints: [join(__dirname, 'ports.ts')],
  bundle: true,
  platform: 'node',
  format: 'iife',
  globalName: 'ports',
  write: false,
}).outputFiles[0]!.text;

/** Another process that takes ports from `range`, one by one, until none is left, and then stays alive. */
async function drain(range: PortRange): Promise<{ readonly child: BrokerProcess; readonly ports: number[] }> {
  const script = `${portsModule}
    setInterval(() => {}, 1000);
    (async () => {
      const taken = [];
      try { for (;;) taken.push(...await ports.freePorts(1, ${JSON.stringify(range)})); }
      catch (error) { console.log(JSON.stringify(taken), error.message); }
    })();`;
  const child = new BrokerProcess({ command: [process.execPath, '-e', script], args: [] });
  const [, list] = await child.waitForLog(/(\[.*\]) no 1 consecutive ports are free/);
  return { child, ports: JSON.parse(list!) };
}

/** Below the default range, so that tests in other workers do not compete for these ports. */
function privateRange(size: number): PortRange {
  const first = 10_000 + (process.pid % 40) * 50;
  return { first, last: first + size - 1 };
}

test('ports are consecutive and outside the ephemeral range', async () => {
  const ports = await freePorts(5);
  expect(ports).toEqual([0, 1, 2, 3, 4].map((index) => ports[0]! + index));
  const { first, last } = ephemeralRange();
  // On a machine that leaves no room outside the range, freePorts has to use it.
  const hasRoom = first >= 14_000 || last <= 63_535;
  expect(ports.some((port) => port >= first && port <= last)).toBe(!hasRoom);
});

test('one process never gets a port twice', async () => {
  const blocks = await Promise.all(Array.from({ length: 100 }, () => freePorts(2)));
  expect(new Set(blocks.flat()).size).toBe(200);
});

test('processes that compete for a range get different ports, which a kill releases', async () => {
  const range = privateRange(40);
  const baselines = await Promise.all([drain(range), drain(range), drain(range)]);
  const taken = baselines.flatMap(({ ports }) => ports);
  expect(taken.length).toBeGreaterThan(0);
  expect(new Set(taken).size).toBe(taken.length);
  await expect(freePorts(1, range)).rejects.toThrow('no 1 consecutive ports are free');

  await Promise.all(baselines.map(({ child }) => child.kill('SIGKILL')));
  expect((await drain(range)).ports).toEqual(expect.arrayContaining(taken));
});

test('a port on which a server listens is skipped', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  try {
    await expect(freePorts(1, { first: port, last: port })).rejects.toThrow('no 1 consecutive ports');
  } finally {
    server.close();
  }
});
