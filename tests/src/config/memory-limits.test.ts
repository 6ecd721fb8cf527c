import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { MemoryBudget, type MemoryLimitKey, namePatternOf } from '../../../src/config/memory-limits';

const [GROUPS, TOPICS, REQUESTS] = [
  'max.group.memory.bytes',
  'max.topic.memory.bytes',
  'max.request.memory.bytes',
] as const;

/** A heap of 2,000 bytes, and so a budget of 1,000. */
function newBudget(settings: Record<string, string> = {}) {
  const lines: string[] = [];
  const budget = new MemoryBudget({
    config: defaultBrokerConfig(settings),
    host: { monotonic: { nowMs: () => 0 }, heapLimitBytes: () => 2_000 },
    logger: { warn: (line) => lines.push(line) },
  });
  /** Adds bytes until one is refused, and returns their number. */
  const fill = (key: MemoryLimitKey, mayUseReserve = false, name?: string): number => {
    let bytes = 0;
    const table = budget.table(key, () => bytes);
    const client =
      name === undefined ? undefined : { header: { clientId: null }, connection: { remoteAddress: name } };
    while (bytes < 10_000 && table.check(1, mayUseReserve, client) === null) bytes++;
    return bytes;
  };
  return { budget, fill, lines };
}

test('a table may use all that the others leave, and the warning names the largest table', () => {
  const { budget, fill, lines } = newBudget();
  budget.table(TOPICS, () => 600);
  expect([fill(GROUPS), fill(GROUPS)]).toEqual([400, 0]);
  expect(lines).toEqual([
    'Memory limit reached: max.group.memory.bytes is 400, about 400 bytes are in use, and the request needs 1 more. ' +
      'All tables share 1000 bytes; the largest is "topics" with 600.',
  ]);
});

test('a full budget leaves room for existing clients, small tables and requests', () => {
  const { fill } = newBudget();
  expect([fill(GROUPS), fill(GROUPS, true), fill(TOPICS), fill(REQUESTS)]).toEqual([1_000, 250, 30, 300]);
});

test('all tables and reserves together fit into the heap', () => {
  const { budget, fill } = newBudget();
  const bytes = budget.tables.reduce((sum, { key }) => sum + fill(key, key !== REQUESTS), 0);
  expect(bytes).toBeLessThan(0.9 * 2_000);
});

test('the client that filled a table cannot take the reserve of other new clients', () => {
  const { budget, fill } = newBudget();
  expect(['flood', 'other', 'flood'].map((name) => fill(GROUPS, false, name))).toEqual([1_005, 5, 0]);
  for (let at = 0; at < 100; at++) fill(GROUPS, false, `client ${at}`);
  expect(budget.usedBytes).toBe(1_100);
});

test.each([
  [100, 900],
  [1_500, 30],
])('an explicit limit of %i applies instead of the budget, and leaves %i for others', (bytes, leftBytes) => {
  const { fill } = newBudget({ [GROUPS]: `${bytes}` });
  expect([fill(GROUPS), fill(TOPICS)]).toEqual([bytes, leftBytes]);
});

test('the pattern of a name omits counters and UUIDs', () => {
  const names = ['orders-sink-3-1207', 'app-9f1c22ab-beef-4c1d-8e2f-0a1b2c3d4e5f-1', 'job-a'];
  expect(names.map(namePatternOf)).toEqual(['orders-sink-#-#', 'app-#-#-#-#-#-#', 'job-a']);
});

test('the report warns from 80% of the budget, and of an explicit limit', () => {
  const { budget } = newBudget({ [TOPICS]: '100' });
  budget.table(GROUPS, () => 720);
  budget.table(TOPICS, () => 79);
  expect(budget.report().warnings).toEqual([]);
  budget.table(TOPICS, () => 1);
  expect(budget.report().warnings).toEqual([
    'The memory budget is 80% used (800 of 1000 bytes); the largest table is "groups".',
    'max.topic.memory.bytes is 80% used (80 of 100 bytes).',
  ]);
});
