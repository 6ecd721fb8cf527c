import {
  isConfigTopic,
  type KnownRoles,
  type Role,
  topicRole,
} from '../../../../src/client/cdc/connect-topics';
import { closeLogs, type Log, record, serveLogs } from '../scripted-logs';

afterEach(closeLogs);

const CONFIG = record(0, 'connector-a', '{"properties":{}}');
const TOPIC = { id: 'id', name: 't', partitions: [{ index: 0 }] };

test.each<[string, Log[], Role | null | undefined, boolean | undefined]>([
  ['settings', [[CONFIG]], 'config', true],
  ['settings and two partitions', [[CONFIG], []], 'config', false],
  ['a status', [[record(0, 'status-task-a-0', '{"worker_id":"w"}')]], 'status', false],
  ['only the key of settings', [[record(0, 'connector-a', '{}')]], null, false],
  ['only the value of settings', [[record(0, 'a', CONFIG.value)]], null, false],
  ['no record', [[]], undefined, undefined],
])('the role of a topic with %s', async (_, logs, role, isConfig) => {
  const { cluster } = await serveLogs({ t: logs });
  const topic = { ...TOPIC, partitions: logs.map((_log, index) => ({ index })) };
  const known: KnownRoles = new Map();
  expect(await topicRole(cluster, topic, { known })).toBe(role);
  expect([...known]).toEqual(role === undefined ? [] : [['id', role]]);
  expect(await isConfigTopic(cluster, topic, { known })).toBe(isConfig);
});

test.each<[Role | null, number, boolean, Role | null, number]>([
  [null, 1, true, null, 0],
  ['status', 1, false, null, 0],
  ['status', 20_000, true, 'status', 0],
  ['status', 20_001, true, 'config', 1],
])(
  'a topic known as %s among %d, and a candidate: %s, is %s after %d reads',
  async (role, count, mayBelong, expected, readCount) => {
    const { cluster } = await serveLogs({ t: [[CONFIG]] });
    const known: KnownRoles = new Map([['id', role]]);
    while (known.size < count) known.set(`${known.size}`, null);
    let reads = 0;
    const search = { known, mayBelong: () => mayBelong, beforeReading: async () => void reads++ };
    expect([await topicRole(cluster, TOPIC, search), reads]).toEqual([expected, readCount]);
  },
);
