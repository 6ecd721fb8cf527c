// One failure anywhere, as at an election or a restart, and the consoles go on.
import { Broker } from '../../../../src/embedded';
import { runOwn } from '../../../support/tool-script';

let broker: Broker;
beforeAll(async () => {
  broker = await Broker.start();
});
afterAll(() => broker.stop());

const lost = [{ close: true }, { loseAnswer: true }];
const refusals = (...names: readonly string[]): readonly object[] => names.map((error) => ({ error }));
const ofLeaders = refusals(
  'NOT_LEADER_OR_FOLLOWER',
  'LEADER_NOT_AVAILABLE',
  'KAFKA_STORAGE_ERROR',
  'REQUEST_TIMED_OUT',
);
const unknownTopic = refusals('UNKNOWN_TOPIC_OR_PARTITION');
const ofCoordinators = refusals(
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'NOT_COORDINATOR',
);

/** Orders each of the faults for the first, and then for the second of these requests. */
async function meet(
  api: string,
  faults: readonly object[],
  work: (name: string) => Promise<unknown>,
): Promise<void> {
  for (const [at, fault] of faults.entries())
    for (const skip of [0, 1]) {
      await broker.test.fault({ api, ...fault, skip, times: 1 });
      const outcome = await work(`${api}-${at}-${skip}`);
      broker.test.removeFault();
      expect({ api, fault, skip, outcome }).toEqual({
        api,
        fault,
        skip,
        outcome: { code: 0, stdout: 'a\nb\n' },
      });
    }
}

const server = (): readonly string[] => ['--bootstrap-server', broker.bootstrapServers];

async function consume(topic: string, ...more: readonly string[]): Promise<unknown> {
  const args = ['--topic', topic, '--max-messages', '2', '--timeout-ms', '20000', ...more, ...server()];
  const { code, stdout } = await runOwn('kafka-console-consumer', args, '');
  return { code, stdout };
}

test.each([
  ['Metadata', [...lost, ...ofLeaders]],
  ['InitProducerId', [...lost, ...ofCoordinators]],
  ['Produce', [...lost, ...ofLeaders, ...unknownTopic]],
])('a producer writes each record once, whatever happens to one %s request', async (api, faults) => {
  await meet(api, faults, async (topic) => {
    await runOwn('kafka-topics', ['--create', '--topic', topic, ...server()], '');
    const { code, stderr } = await runOwn(
      'kafka-console-producer',
      ['--topic', topic, '--sync', ...server()],
      'a\nb\n',
    );
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    return consume(topic, '--from-beginning');
  });
});

test.each([
  ['Metadata', [...lost, ...ofLeaders]],
  ['ListOffsets', [...lost, ...ofLeaders, ...unknownTopic]],
  ['Fetch', [...lost, ...ofLeaders]],
  ['FindCoordinator', [...lost, ...ofCoordinators]],
  ['JoinGroup', [...lost, ...ofCoordinators]],
  ['SyncGroup', [...lost, ...ofCoordinators]],
  ['OffsetFetch', [...lost, ...ofCoordinators]],
  ['LeaveGroup', lost],
])('a consumer prints each record once, whatever happens to one %s request', async (api, faults) => {
  await runOwn('kafka-console-producer', ['--topic', `read-${api}`, ...server()], 'a\nb\n');
  await meet(api, faults, (group) => consume(`read-${api}`, '--from-beginning', '--group', group));
  if (!/Metadata|ListOffsets|Fetch/.test(api)) return;
  await meet(api, faults, () => consume(`read-${api}`, '--from-beginning'));
});
