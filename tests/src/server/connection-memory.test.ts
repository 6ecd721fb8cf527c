import { loadBrokerConfig } from '../../../src/config/broker-config';
import { MemoryBudget } from '../../../src/config/memory-limits';
import { planMemory } from '../../../src/host/memory-plan';
import { ConnectionMemory } from '../../../src/server/connection-memory';
import { certificatePath } from '../../support/certificates';

const MIB = 2 ** 20;
const COUNT_MAX = 9_000;

/** Opens connections while there is room. */
function fill(totalMib: number, listener: string, storedMib: number, settings: Record<string, string> = {}) {
  const plan = planMemory({
    totalBytes: totalMib * MIB,
    heapLimitBytes: 2 ** 32,
    isHeapLimitSet: false,
    cores: 2,
  });
  const overrides = new Map([
    ['listeners', 'PLAINTEXT://:9092,SSL://:9093'],
    ['ssl.keystore.type', 'PEM'],
    ['ssl.keystore.location', certificatePath('broker')],
    ...Object.entries(settings),
  ]);
  const config = loadBrokerConfig({ file: null, overrides, memory: () => plan }).config!;
  const host = { heapLimitBytes: () => plan.heapBytes, monotonic: { nowMs: () => 0 } };
  const budget = new MemoryBudget({ config, host, logger: { warn() {} } });
  const groups = budget.table('max.group.memory.bytes', () => storedMib * MIB);
  const memory = new ConnectionMemory(config, budget);
  let count = 0;
  for (; count < COUNT_MAX && memory.hasRoom(listener); count++) memory.count(listener, 1);
  return { budget, count, groups, memory };
}

test('TLS, stored state and the HTTP APIs leave room for fewer connections', () => {
  const countsIn = (mib: number): string =>
    [
      fill(mib, 'PLAINTEXT', 0),
      fill(mib, 'SSL', 0),
      fill(mib, 'SSL', 16),
      fill(mib, 'SSL', 0, { 'registry.port': '8081' }),
      fill(mib, 'SSL', 0, { 'rest.port': '8082' }),
      fill(mib, 'SSL', 116),
    ]
      .map(({ count }) => count)
      .join(' ');
  expect([256, 512].map(countsIn)).toEqual(['1303 651 513 341 341 191', '4265 2132 2132 1440 1440 579']);
});

test.each([1, 10, 20, 30])(
  'beside %d MiB of state, connections lower the budget until they close',
  (storedMib) => {
    const { budget, count, groups, memory } = fill(256, 'SSL', storedMib);
    expect(budget.report().warnings).toEqual([]);
    expect(groups.check(4 * MIB)).toBeNull();
    expect(groups.check(20 * MIB)).toMatch(/Connections have lowered this budget by \d+%/);
    for (let closed = 0; closed < count; closed++) memory.count('SSL', -1);
    expect(budget.bytes).toBe(52 * MIB);
  },
);

test('a limit that the user has set is not lowered, and takes nothing from the tables', () => {
  const { budget, count } = fill(256, 'SSL', 50, { 'max.connections': String(COUNT_MAX) });
  expect([count, budget.bytes]).toEqual([COUNT_MAX, 52 * MIB]);
});

test.each(['registry.port', 'rest.port'])('%s=0 takes as much memory as a fixed port', (key) => {
  expect(fill(256, 'SSL', 0, { [key]: '0' }).count).toBe(341);
});

test('other brokers get through when clients have borrowed all that they may', () => {
  const { budget, memory } = fill(256, 'SSL', 0);
  memory.count('SSL', 1);
  expect([budget.lentShare, memory.hasRoom('SSL'), memory.hasRoom('CONTROLLER')]).toEqual([0.8, false, true]);
});
