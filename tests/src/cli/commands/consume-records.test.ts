import type { EventEmitter } from 'node:events';
import { ErrorCode } from '../../../../protocol';
import { consumeCommand, runConsume } from '../../../../src/cli/commands/consume';
import { type Consuming, consumeRecords, Ending } from '../../../../src/cli/commands/consume-records';
import { StartPositions } from '../../../../src/cli/commands/start-positions';
import type { Cluster } from '../../../../src/client/cluster';
import { runCommand } from '../../../support/admin-broker';
import { waitUntil } from '../../../support/wait';
import { closeLogs, type Log, serveLogs } from '../../client/scripted-logs';

afterEach(closeLogs);

const FROM_START: Consuming = {
  topics: ['t'],
  partitions: undefined,
  point: { kind: 'start', plus: 0 },
  endsAtEnd: false,
  isolation: 'read_uncommitted',
  group: null,
};

/** Returns the partition of each record. Partition 0 has no leader until a record is shown. */
async function consume(options: Partial<Consuming>, ending: Ending): Promise<number[]> {
  const logs: Log[] = [null, [1]];
  const { cluster } = await serveLogs({ t: logs });
  const what = { ...FROM_START, ...options };
  const shown: number[] = [];
  const show = async (records: readonly { partition: number }[]): Promise<boolean> => {
    shown.push(...records.map(({ partition }) => partition));
    if (shown.length > 0) logs[0] = [1];
    return true;
  };
  try {
    await consumeRecords(cluster, what, show, ending);
    return shown;
  } finally {
    ending.close();
    cluster.destroy();
  }
}

test('a consumer needs only the leaders of its own partitions', async () => {
  expect(await consume({ partitions: '1', endsAtEnd: true }, new Ending())).toEqual([1]);
});

test('a consumer without an end adds a partition when it gets a leader', async () => {
  expect(await consume({}, new Ending(2))).toEqual([1, 0]);
});

/** Partition 0 fails after its first record, and returns when `returnsAfter` records have been shown. */
async function consumeWithFault(options: Partial<Consuming>, errorCode: number, returnsAfter: number) {
  const errors: Record<string, number> = {};
  const logs = {
    t: [
      [1, 2],
      [1, 2, 3, 4],
    ],
  };
  const timeoutMs = returnsAfter === Number.POSITIVE_INFINITY ? 1_000 : 30_000;
  const { cluster, groupEvents } = await serveLogs(logs, { errors, recordsPerFetch: 1, timeoutMs });
  const shown: string[] = [];
  const show = async (records: readonly { partition: number; offset: number }[]): Promise<boolean> => {
    shown.push(...records.map(({ offset, partition }) => `${partition}:${offset}`));
    errors['Fetch t-0'] = shown.length > 0 && shown.length < returnsAfter ? errorCode : 0;
    return true;
  };
  const ending = new Ending(6);
  const error = await consumeRecords(cluster, { ...FROM_START, ...options }, show, ending).catch(String);
  ending.close();
  return { error, shown: shown.join(' '), groupEvents };
}

describe.each([null, 'g'])('with the group %j', (group) => {
  const faults = [ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.KAFKA_STORAGE_ERROR];

  test('consume -e reads the rest and fails if a partition stays damaged', async () => {
    const options = { group, endsAtEnd: true };
    expect(await consumeWithFault(options, ErrorCode.KAFKA_STORAGE_ERROR, Number.POSITIVE_INFINITY)).toEqual({
      error: expect.stringMatching('Topic t, partition 0: .*KAFKA_STORAGE_ERROR'),
      shown: '0:0 1:0 1:1 1:2 1:3',
      groupEvents: group === null ? [] : ['join', 'commit 0:1,1:4', 'leave'],
    });
  });

  test('consume -e names a partition that has lost its leader, and waits for it beyond the timeout', async () => {
    const errors: Record<string, number> = { 'Fetch t-0': ErrorCode.NOT_LEADER_OR_FOLLOWER };
    const { cluster } = await serveLogs({ t: [[1], [1]] }, { errors, timeoutMs: 1_000 });
    const warnings: unknown[] = [];
    const stderr = jest.spyOn(process.stderr, 'write').mockImplementation((text) => {
      warnings.push(text);
      return true;
    });
    const shown: number[] = [];
    const returnAtMs = performance.now() + 2 * cluster.timeoutMs;
    const show = async (records: readonly { partition: number }[]): Promise<boolean> => {
      shown.push(...records.map(({ partition }) => partition));
      if (warnings.length > 0 && performance.now() > returnAtMs) errors['Fetch t-0'] = ErrorCode.NONE;
      return true;
    };
    const ending = new Ending();
    await consumeRecords(cluster, { ...FROM_START, group, endsAtEnd: true }, show, ending).finally(() => {
      stderr.mockRestore();
      ending.close();
    });
    expect([shown, warnings]).toEqual([
      [1, 0],
      [expect.stringMatching(/partition 0: .*LEADER_NOT_AVAILABLE.*waiting/)],
    ]);
  });

  test.each(faults)('a consumer continues a partition that has returned %i for a while', async (code) => {
    for (const endsAtEnd of [true, false]) {
      const { error, groupEvents, shown } = await consumeWithFault({ group, endsAtEnd }, code, 5);
      expect([error, shown]).toEqual([undefined, '0:0 1:0 1:1 1:2 1:3 0:1']);
      expect(groupEvents.filter((event) => event === 'join')).toHaveLength(group === null ? 0 : 1);
    }
  });
});

test('the first positions include a partition whose election is under way', async () => {
  let readCount = 0;
  const { cluster } = await serveLogs({
    get t() {
      return [++readCount < 4 ? null : [1]];
    },
  });
  const options = { group: null, point: { kind: 'start', plus: 0 }, endsAtEnd: false } as const;
  const starts = new StartPositions(cluster, options, [{ topic: 't', partitions: [0] }]);
  expect(await starts.find()).toEqual([{ topic: 't', partition: 0, offset: 0, endOffset: null }]);
});

async function interrupt(cluster: Cluster, options: string, isDue: () => boolean): Promise<string> {
  const { port } = (await cluster.any()).address;
  const output = runCommand(
    (all) => all.command('consume <topic...>', '', consumeCommand, (argv) => runConsume(argv as never)),
    `consume t ${options} -b 127.0.0.1:${port}`.split(' '),
  );
  await waitUntil('the moment for the signal', isDue);
  (process as EventEmitter).emit('SIGTERM', 'SIGTERM', 15);
  return output;
}

test.each(['-e', '-e -g g', '--table'])(
  'a signal makes consume %s fail while it waits for a leader',
  async (options) => {
    const { cluster } = await serveLogs({ t: [null, [1]] });
    const listeners = process.listenerCount('SIGTERM');
    expect(await interrupt(cluster, options, () => process.listenerCount('SIGTERM') > listeners)).toBe(
      'exit 143\n',
    );
  },
);

test('a signal ends a consumer that waits for its group', async () => {
  const { cluster, requests } = await serveLogs({ t: [[1]] }, { isJoinBlocked: true });
  expect(await interrupt(cluster, '-g g', () => requests.some((one) => one.startsWith('11 ')))).toBe('');
});

test('a signal ends a member with 0 while its group has no coordinator', async () => {
  const errors: Record<string, number> = { SyncGroup: ErrorCode.COORDINATOR_NOT_AVAILABLE };
  const { cluster, groupEvents } = await serveLogs({ t: [[1]] }, { errors });
  const isDue = (): boolean => {
    if (groupEvents.length > 0) errors.FindCoordinator = ErrorCode.COORDINATOR_NOT_AVAILABLE;
    return groupEvents.length > 0;
  };
  expect(await interrupt(cluster, '-g g', isDue)).toBe('');
});

test('a signal ends consume -e with 0 once it reads, as in earlier releases', async () => {
  const { cluster, fetches } = await serveLogs({ t: [[1]] }, { recordsPerFetch: 0 });
  expect(await interrupt(cluster, '-e', () => fetches.length > 0)).toBe('');
});
