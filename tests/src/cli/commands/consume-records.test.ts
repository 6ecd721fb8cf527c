import type { EventEmitter } from 'node:events';
import { ErrorCode } from '../../../../protocol';
import { consumeCommand, runConsume } from '../../../../src/cli/commands/consume';
import { type Consuming, consumeRecords, Ending } from '../../../../src/cli/commands/consume-records';
import type { Cluster } from '../../../../src/client/cluster';
import { runCommand } from '../../../support/admin-broker';
import { useFastClock } from '../../../support/fast-clock';
import { waitUntil } from '../../../support/wait';
import { closeLogs, type Log, serveLogs } from '../../client/scripted-logs';

useFastClock();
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

describe.each([null, 'g'])('when the topic changes, with the group %j', (group) => {
  type Change = (world: { logs: { t: Log[] }; ids: { t: number }; errors: Record<string, number> }) => void;

  /** Partition 0 begins with two records, and `change` follows the first. */
  async function consumeThrough(
    options: Partial<Consuming>,
    count: number,
    change: Change,
    timeoutMs = 30_000,
  ) {
    const world = { logs: { t: [[1, 2]] as Log[] }, ids: { t: 1 }, errors: {} };
    const { cluster, groupEvents } = await serveLogs(world.logs, { ...world, recordsPerFetch: 1, timeoutMs });
    const shown: string[] = [];
    const show = async (records: readonly { partition: number; timestamp: number }[]): Promise<boolean> => {
      if (shown.length === 0 && records.length > 0) change(world);
      shown.push(...records.map(({ partition, timestamp }) => `${partition}:${timestamp}`));
      return true;
    };
    const what = { ...FROM_START, group, metadataAgeMsMax: 100, ...options };
    const ending = new Ending(count);
    const stderr = jest.spyOn(process.stderr, 'write').mockImplementation(() => true);
    const error = await consumeRecords(cluster, what, show, ending).catch(({ code }) => code);
    stderr.mockRestore();
    ending.close();
    return { error, shown: shown.join(' '), commit: groupEvents.findLast((one) => one.startsWith('commit')) };
  }

  const grow: Change = ({ logs }) => logs.t.splice(0, 1, [1, 2, 3], [4, 5]);
  const recreate: Change = ({ ids, logs }) => {
    ids.t = 2;
    logs.t = [[7, 8, 9]];
  };
  /** The Metadata responses for which `isLacking` holds lack the topic. */
  const hide =
    (isLacking: (count: number) => boolean): Change =>
    ({ errors }) => {
      let count = 0;
      const get = () => (isLacking(++count) ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : undefined);
      Object.defineProperty(errors, 'Metadata t', { get });
      Object.defineProperty(errors, 'Fetch t-0', { get });
    };

  test('a new partition is read from its start, wherever the others began', async () => {
    const point = { kind: 'end', minus: 1 } as const;
    expect(await consumeThrough({ point }, 4, grow)).toMatchObject({ shown: '0:2 0:3 1:4 1:5' });
  });

  test('consume -e ends at the offsets that it saw when it began', async () => {
    expect(await consumeThrough({ endsAtEnd: true }, 9, grow)).toMatchObject({
      error: undefined,
      shown: '0:1 0:2',
    });
  });

  test('a recreated topic is read from its start, although it is longer than the position', async () => {
    expect(await consumeThrough({}, 4, recreate)).toMatchObject({ shown: '0:1 0:7 0:8 0:9' });
  });

  test('a position in the old topic is not committed for the new one', async () => {
    expect(await consumeThrough({}, 1, recreate)).toEqual({ shown: '0:1' });
  });

  test('consume -e fails if its topic is recreated', async () => {
    const result = await consumeThrough({ endsAtEnd: true }, 9, recreate);
    expect(result).toEqual({ error: 'UNKNOWN_TOPIC_OR_PARTITION', shown: '0:1' });
  });

  test('a topic that a few responses lack is continued at its position', async () => {
    const result = await consumeThrough(
      { endsAtEnd: true },
      9,
      hide((count) => count <= 3),
    );
    expect(result).toMatchObject({ error: undefined, shown: '0:1 0:2' });
  });

  test('a topic that stays missing for the timeout is an error', async () => {
    const result = await consumeThrough(
      {},
      9,
      hide(() => true),
      500,
    );
    expect(result).toMatchObject({ error: 'UNKNOWN_TOPIC_OR_PARTITION', shown: '0:1' });
  });
});

describe('an offset outside the log', () => {
  const at = (offset: number) => ({ point: { kind: 'offset', offset }, endsAtEnd: true }) as const;

  /** `change` follows the first record of `in`, whose partitions begin at offset 1. */
  async function read(
    options: Partial<Consuming>,
    {
      change = (_world: { starts: { in: number }; ids: { in: number } }): unknown => null,
      committed = [] as number[],
    } = {},
    logs: Log[] = [[0, 1, 2, 3, 4]],
  ) {
    const world = { starts: { in: 1 }, ids: { in: 1 } };
    const { cluster, groupEvents } = await serveLogs(
      { in: logs },
      { ...world, committed, recordsPerFetch: 1 },
    );
    const [shown, warnings]: [number[], unknown[]] = [[], []];
    const show = async (records: readonly { offset: number }[]): Promise<boolean> => {
      if (records.length > 0) change(world);
      shown.push(...records.map(({ offset }) => offset));
      return !shown.includes(4) || options.endsAtEnd === true;
    };
    const stderr = jest.spyOn(process.stderr, 'write').mockImplementation((text) => warnings.push(text) > 0);
    const ending = new Ending();
    const what = { ...FROM_START, topics: ['in'], ...options };
    const error = await consumeRecords(cluster, what, show, ending).catch(String);
    stderr.mockRestore();
    ending.close();
    return { error, shown, warnings, commit: groupEvents.findLast((one) => one.startsWith('commit')) };
  }

  test.each([
    [true, 4, [1, 4], '2 to 3'],
    [true, 9, [1], '2 to 4'],
    [false, 4, [1, 4], '2 to 3'],
  ])('with -e %s, a trim to %i is reported', async (endsAtEnd, start, shown, range) => {
    expect(await read({ endsAtEnd }, { change: ({ starts }) => (starts.in = start) })).toEqual({
      shown,
      warnings: [`pyralog: Offsets ${range} of in-0 were deleted before they were read\n`],
    });
  });

  test.each([true, false])('with -e %s, one before the start stands for the start', async (endsAtEnd) => {
    expect(await read({ ...at(0), endsAtEnd })).toEqual({ shown: [1, 2, 3, 4], warnings: [] });
  });

  test.each([null, 'g'])('one after the end is an error for consume -e, with the group %j', async (group) => {
    expect(await read({ ...at(6), group })).toEqual({
      error: expect.stringMatching('offset 6: the log ends at offset 5'),
      shown: [],
      warnings: [],
    });
  });

  test('the end itself is no error', async () => {
    expect(await read(at(5))).toEqual({ shown: [], warnings: [] });
  });

  test('one after the end of only some partitions gets a warning, and is not committed', async () => {
    expect(
      await read({ ...at(4), group: 'g' }, {}, [
        [0, 1, 2, 3, 4],
        [0, 1],
      ]),
    ).toEqual({
      shown: [4],
      warnings: ['pyralog: Offset 4 is after the end of in-1\n'],
      commit: 'commit 0:5,1:2',
    });
  });

  test('a committed offset replaces it', async () => {
    expect(await read({ ...at(9), group: 'g' }, { committed: [4] })).toEqual({
      shown: [4],
      warnings: [],
      commit: 'commit 0:5',
    });
  });

  test('consume -e says that its topic was replaced', async () => {
    const { error } = await read({ endsAtEnd: true }, { change: ({ ids }) => (ids.in = 2) });
    expect(error).toMatch('Topic in: it was deleted and created again');
  });
});

async function interrupt(cluster: Cluster, options: string, isDue: () => boolean): Promise<string> {
  const { port } = (await cluster.any()).address;
  const output = runCommand(
    (all) => all.command('consume <topic...>', '', consumeCommand, (argv) => runConsume(argv as never)),
    `consume t ${options} -b 127.0.0.1:${port}`.split(' '),
  );
  await waitUntil('the moment for the signal', isDue, { intervalMs: 0 });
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

test.each([
  ['-e', 'exit 143\n'],
  ['-e --json -g g', 'exit 143\n'],
  ['-n 5', 'exit 143\n'],
  ['-o start', ''],
])('a signal ends consume %s with %j once it reads', async (options, expected) => {
  const { cluster, fetches } = await serveLogs({ t: [[1]] }, { recordsPerFetch: 0 });
  expect(await interrupt(cluster, options, () => fetches.length > 0)).toBe(expected);
});

test('after a signal, a member leaves its group behind a commit that gets no response', async () => {
  const { cluster, fetches, groupEvents } = await serveLogs({ t: [[1]] }, { isCommitBlocked: true });
  await interrupt(cluster, '-g g', () => fetches.some(({ offset }) => offset === 1));
  await waitUntil('the departure', () => groupEvents.includes('leave'));
  expect(groupEvents.slice(-2)).toEqual(['commit 0:1', 'leave']);
});

test('consume -e fails if its commit does not find a topic that exists', async () => {
  const errors = { OffsetCommit: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
  const { cluster } = await serveLogs({ t: [[1]] }, { errors, timeoutMs: 1_000 });
  const ending = new Ending();
  const consuming = consumeRecords(
    cluster,
    { ...FROM_START, group: 'g', endsAtEnd: true },
    async () => true,
    ending,
  );
  await expect(consuming.finally(() => ending.close())).rejects.toThrow('UNKNOWN_TOPIC_OR_PARTITION');
});

test('records that a slow reader takes after a signal are committed', async () => {
  const { cluster, groupEvents } = await serveLogs({ t: [[1, 2]] });
  const ending = new Ending();
  // The reader takes them only when the consumer has noticed that they are still waiting.
  const show = (records: readonly unknown[]) =>
    new Promise<boolean>((resolve) => {
      if (records.length === 0) return resolve(true);
      const get = (): number => {
        resolve(true);
        return 1;
      };
      Object.defineProperty(process.stdout, 'writableLength', { get, configurable: true });
      ending.stop();
    });
  try {
    await consumeRecords(cluster, { ...FROM_START, group: 'g' }, show, ending);
  } finally {
    Reflect.deleteProperty(process.stdout, 'writableLength');
    ending.close();
  }
  expect(groupEvents.findLast((one) => one.startsWith('commit'))).toMatch(/2$/);
});
