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

test.each([
  { key: GROUPS, addedBytes: 900, pressures: 0 },
  { key: GROUPS, addedBytes: 901, pressures: 1 },
  { key: REQUESTS, addedBytes: 901, pressures: 0 },
])('$addedBytes bytes of $key start $pressures runs of early expiry', ({ addedBytes, key, pressures }) => {
  const { budget } = newBudget();
  let count = 0;
  budget.onPressure = () => count++;
  budget.table(key).check(addedBytes);
  expect(count).toBe(pressures);
});

test.each([
  { limit: '-1', refusedBytes: 500, groups: 450, topics: 450 },
  { limit: '-1', refusedBytes: 501, groups: -50, topics: -50 },
  { limit: '400', refusedBytes: 150, groups: -40, topics: -50 },
  { limit: '0', refusedBytes: 1, groups: 300, topics: -50 },
])('expiry makes room for a refused request of at most half the budget: %j', (one) => {
  const { budget } = newBudget({ [GROUPS]: one.limit });
  const [groups, topics] = [budget.table(GROUPS, () => 300), budget.table(TOPICS, () => 500)];
  expect(groups.check(one.refusedBytes)).not.toBeNull();
  expect([groups.bytesAbove(0.85), topics.bytesAbove(0.85)]).toEqual([one.groups, one.topics]);
});

test.each([
  [50, 50],
  [900, 200],
])('%i packable bytes admit %i more into a full budget', (packableBytes, admittedBytes) => {
  const table = newBudget().budget.table(GROUPS, () => 1_000);
  const fits = (bytes: number): boolean => table.check(bytes, false, undefined, packableBytes) === null;
  expect([fits(admittedBytes), fits(admittedBytes + 1)]).toEqual([true, false]);
});

test("a client's reserve is renewed each time the pressure has ended", () => {
  let usedBytes = 0;
  const table = newBudget().budget.table(GROUPS, () => usedBytes);
  const client = { header: { clientId: null }, connection: { remoteAddress: 'a' } };
  const fits = [1_000, 1_000, 0, 1_000, 1_000].map((bytes) => {
    usedBytes = bytes;
    return table.check(5, false, client) === null;
  });
  expect(fits).toEqual([true, false, true, true, false]);
});

test('the report neither warns of an empty table nor names requests as the largest', () => {
  const { budget } = newBudget({ [GROUPS]: '0' });
  budget.table(REQUESTS, () => 100);
  budget.table(TOPICS, () => 10);
  expect([budget.report().warnings, budget.largest.name]).toEqual([[], 'topics']);
});

test.each([
  [0, /share 1000 bytes;[^%]*$/],
  [0.125, /share 875 bytes;.* lowered this budget by 13%/],
])('a refusal names the share of %d that connections have taken', (lentShare, expected) => {
  const { budget } = newBudget();
  budget.lentShare = lentShare;
  expect(budget.table(GROUPS).check(2_000)).toMatch(expected);
});
