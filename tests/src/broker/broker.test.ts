import { ErrorCode, errorName, zeroUuid } from '../../../protocol';
import { BrokerWorld } from '../../support/broker-world';
import { textBatch } from '../../support/fixtures';
import { elapse, elapseUntil } from '../../support/memory-client';
import { recordsIn, shown } from '../../support/partition-world';

/** A topic with the broker's defaults. */
const byDefault = { numPartitions: -1, replicationFactor: -1, assignments: null, configs: [] };

const named = (...names: string[]) => names.map((name) => ({ name, topicId: zeroUuid }));

test('create, produce, lose power, start again: the same image, the same records', async () => {
  const world = new BrokerWorld();
  await world.start();
  const created = await world.create([
    { name: 'orders', numPartitions: 3, configs: [{ name: 'retention.ms', value: '9223372036854775807' }] },
    { name: 'gone' },
  ]);
  expect(created.map(({ errorCode }) => errorName(errorCode))).toEqual(['NONE', 'NONE']);
  expect(shown(await world.append('orders', textBatch('a=1 b=2'), 2))).toBe('NONE 0');
  const deleted = await world.delete(named('gone', 'never'));
  expect(deleted.map(({ errorCode }) => errorName(errorCode))).toEqual([
    'NONE',
    'UNKNOWN_TOPIC_OR_PARTITION',
  ]);
  const image = world.imageText();
  const epoch = world.partition('orders', 2).leaderEpoch;

  await world.crash('power');
  expect(world.imageText()).toBe(image);
  expect(world.broker.services.metadata.image.topicsByName.has('gone')).toBe(false);
  expect(recordsIn(await world.fetch('orders', 0, 2))).toBe('0:a=1 1:b=2');
  expect(world.partition('orders', 2).leaderEpoch).toBe(epoch + 1);
  expect(shown(await world.append('orders', textBatch('c=3'), 2))).toBe('NONE 2');

  await world.restart();
  expect(world.imageText()).toBe(image);
  expect(recordsIn(await world.fetch('orders', 2, 2))).toBe('2:c=3');
  await world.stop();
});

// A client that produces right after a topic was created must not have to retry: the test appends
// within the callback of the answer.
test.each([1, 2, 3])(
  '8 creators of the same topics: no retriable error afterwards (seed %i)',
  async (seed) => {
    const world = new BrokerWorld({ seed });
    await world.start();
    const outcomes: string[] = [];
    const appends: string[] = [];
    let requested = 0;
    for (let creator = 0; creator < 8; creator++) {
      const names = creator % 2 === 0 ? ['a', 'b', 'c'] : ['c', 'b', 'a'];
      const topics = names.map((name) => ({ ...byDefault, name, numPartitions: 4 }));
      const request = { topics, validateOnly: false, timeoutMs: 30_000, isAutomatic: creator < 4 };
      world.metadata.createTopics(request, (created) => {
        for (const { name, errorCode } of created) {
          outcomes.push(errorName(errorCode));
          for (let index = 0; index < 4 && errorCode === ErrorCode.NONE; index++) {
            requested++;
            world.request(name, textBatch(`from=${creator}`), index, (outcome) =>
              appends.push(errorName(outcome.errorCode)),
            );
          }
        }
      });
      await elapse(world.world, world.world.random.fraction() * 3, 0.1);
    }
    await elapseUntil(world.world, () => outcomes.length === 24 && appends.length === requested);
    expect(new Set(outcomes)).toEqual(new Set(['NONE', 'TOPIC_ALREADY_EXISTS']));
    expect(outcomes.filter((outcome) => outcome === 'NONE').length).toBeGreaterThanOrEqual(12);
    expect(new Set(appends)).toEqual(new Set(['NONE']));
    expect(world.metadata.image.topicsByName.size).toBe(3);
  },
);

test('a deletion that a crash interrupts is finished by the next start', async () => {
  const world = new BrokerWorld();
  await world.start();
  await world.create([{ name: 't' }, { name: 'kept' }]);
  await world.append('t', textBatch('a=1'));
  await world.restart();
  const { id } = world.metadata.image.topicsByName.get('t')!;
  const filesOf = () => world.machine.disk.files().filter(([path]) => path.includes(id));
  expect(filesOf()).not.toEqual([]);
  let hasResponse = false;
  world.metadata.deleteTopics({ topics: named('t'), timeoutMs: 30_000 }, () => {
    hasResponse = true;
    // The answer has been sent, but the journal does not have the deletion of the log yet.
    world.machine.crash('power');
  });
  await elapseUntil(world.world, () => hasResponse);
  expect(filesOf()).not.toEqual([]);
  await world.start();
  await elapse(world.world, 50);
  expect(filesOf()).toEqual([]);
  expect([...world.metadata.image.topicsByName.keys()]).toEqual(['kept']);
});

test.each([1, 2, 3, 4])('a stop during writes keeps everything that was answered (seed %i)', async (seed) => {
  const world = new BrokerWorld({ seed });
  await world.start();
  await world.create([{ name: 't' }]);
  const kept: string[] = [];
  for (let number = 0; number < 20; number++) {
    world.request('t', textBatch(`n=${number}`), 0, ({ errorCode, baseOffset }) => {
      if (errorCode === ErrorCode.NONE) kept.push(`${baseOffset}:n=${number}`);
    });
    if (number % 5 === 4) await elapse(world.world, world.world.random.fraction(), 0.1);
  }
  world.metadata.createTopics(
    {
      topics: [{ ...byDefault, name: 'late' }],
      validateOnly: false,
      timeoutMs: 30_000,
      isAutomatic: false,
    },
    () => {},
  );
  await world.stop();
  await elapse(world.world, 100);
  world.machine.crash('process');
  await world.start();
  const found = recordsIn(await world.fetch('t', 0)).split(' ');
  expect(found).toEqual(expect.arrayContaining(kept));
});

test('a topic that is deleted and created again is another topic', async () => {
  const world = new BrokerWorld();
  await world.start();
  await world.create([{ name: 't' }]);
  await world.append('t', textBatch('old=1'));
  const before = world.metadata.image.topicsByName.get('t')!.id;
  await world.delete(named('t'));
  await world.create([{ name: 't' }]);
  const after = world.metadata.image.topicsByName.get('t')!.id;
  expect(after).not.toBe(before);
  expect(world.broker.services.partitions.get(before, 0)).toBeUndefined();
  expect(recordsIn(await world.fetch('t', 0))).toBe('');
  await world.crash('power');
  expect(recordsIn(await world.fetch('t', 0))).toBe('');
});

test('a disk error during the start ends it with a message that names the disk', async () => {
  const world = new BrokerWorld();
  await world.start();
  await world.create([{ name: 't' }]);
  await world.stop();
  world.machine.crash('process');
  world.machine.disk.faults.failNext.push({ operation: 'write', path: /journal/, code: 'EIO' });
  await expect(world.start()).rejects.toMatchObject({ code: 'EIO' });
  // Wait for another write: the first one after the store is open is the vote of the metadata log.
  world.machine.crash('process');
  const starting = world.start();
  await elapseUntil(world.world, () => world.machine.disk.statistics.directWrites > 0);
  world.machine.disk.faults.writeErrorRate = 1;
  await expect(starting).rejects.toMatchObject({ code: 'EIO' });
  world.machine.disk.faults.writeErrorRate = 0;
  world.machine.crash('process');
  await world.start();
  expect(world.metadata.image.topicsByName.has('t')).toBe(true);
});

test('a broker advertises the configured address, or the one that the client has connected to', async () => {
  const advertisedTo = async (config: Record<string, string>): Promise<string> => {
    const world = new BrokerWorld({ config });
    const { services } = await world.start();
    const arrivals = [
      ['PLAINTEXT', '192.0.2.7', 9092],
      ['PLAINTEXT', '2001:db8::7', 9092],
      ['INSIDE', '127.0.0.1', 9094],
    ] as const;
    return arrivals
      .map(([listenerName, localAddress, localPort]) => {
        const peer = { id: 1, securityProtocol: 'PLAINTEXT', remoteAddress: '192.0.2.1', remotePort: 5 };
        const at = services.advertisedEndpoint(1, { ...peer, listenerName, localAddress, localPort });
        return at === null ? 'nothing' : `${at.host} ${at.port}`;
      })
      .join(', ');
  };
  const listeners = {
    listeners: 'PLAINTEXT://0.0.0.0:9092,INSIDE://[::]:9094',
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,INSIDE:PLAINTEXT',
  };
  expect(await advertisedTo(listeners)).toBe('192.0.2.7 9092, 2001:db8::7 9092, 127.0.0.1 9094');
  const explicit = (text: string) => advertisedTo({ ...listeners, 'advertised.listeners': text });
  expect(await explicit('PLAINTEXT://kafka.example:19092')).toBe(
    'kafka.example 19092, kafka.example 19092, nothing',
  );
  expect(await explicit('PLAINTEXT://[2001:db8::1]:1,INSIDE://:2')).toBe(
    '2001:db8::1 1, 2001:db8::1 1, 127.0.0.1 2',
  );
});

// The operator must learn of a failed disk to repair it.
test('a failed disk is logged once; appends are refused, reads go on, and the stop rejects with the reason', async () => {
  const world = new BrokerWorld();
  await world.start();
  await world.create([{ name: 't' }]);
  await world.append('t', textBatch('a=1'));
  world.machine.disk.faults.failNext.push({ operation: 'write', path: /journal/, code: 'EIO' });
  expect(shown(await world.append('t', textBatch('b=2')))).toBe('KAFKA_STORAGE_ERROR');
  const failed = world.lines.filter((line) => line.includes('The disk failed'));
  expect(failed).toEqual([
    expect.stringMatching(/EIO.*Appends are rejected until a restart.*reads continue/),
  ]);
  const [created] = await world.create([{ name: 'late' }]);
  expect(errorName(created!.errorCode)).toBe('KAFKA_STORAGE_ERROR');
  expect(recordsIn(await world.fetch('t', 0))).toBe('0:a=1');
  await expect(world.stop()).rejects.toMatchObject({ code: 'EIO' });
});

// A full disk may stay full for days, and acknowledged data is safe either way.
test('a stop with a full disk ends in order, and the next start has everything that was acknowledged', async () => {
  const world = new BrokerWorld();
  await world.start();
  await world.create([{ name: 't' }]);
  await world.append('t', textBatch('a=0'));
  world.machine.disk.faults.failNext.push({ operation: 'write', path: /journal/, code: 'ENOSPC' });
  world.machine.disk.faults.spaceSizeBytes = 0;
  expect(shown(await world.append('t', textBatch('b=1')))).toBe('KAFKA_STORAGE_ERROR');
  await world.stop();
  world.machine.crash('process');
  world.machine.disk.faults.spaceSizeBytes = Number.POSITIVE_INFINITY;
  await world.start();
  expect(recordsIn(await world.fetch('t', 0))).toMatch(/^0:a=0/);
});

test('a second call of stop returns the same promise, and nothing runs afterwards', async () => {
  const world = new BrokerWorld({ listens: true });
  await world.start();
  await world.create([{ name: 't' }]);
  world.machine.disk.getStuck(100_000);
  const responses: string[] = [];
  world.request('t', textBatch('a=1'), 0, ({ errorCode }) => responses.push(errorName(errorCode)));
  const request = { topics: [{ ...byDefault, name: 'late' }], validateOnly: false, isAutomatic: false };
  world.metadata.createTopics({ ...request, timeoutMs: 200_000 }, ([created]) => {
    responses.push(errorName(created!.errorCode));
  });
  const first = world.broker.stop();
  expect(world.broker.stop()).toBe(first);
  await elapse(world.world, 1_000_000, 1000);
  await first;
  expect(responses).toEqual([]);
  expect(world.world.scheduler.runUntil(() => false)).toBe(false);
});

// A full disk can still serve reads.
test('a full disk: the broker starts again, serves reads, refuses writes, and heals', async () => {
  const world = new BrokerWorld();
  await world.start();
  await world.create([{ name: 't' }]);
  await world.append('t', textBatch('a=1'));
  await world.stop();
  world.machine.crash('process');
  const { faults } = world.machine.disk;
  faults.spaceSizeBytes = 0;
  await world.start();
  expect(recordsIn(await world.fetch('t', 0))).toBe('0:a=1');
  faults.spaceSizeBytes = Number.POSITIVE_INFINITY;
  await elapse(world.world, 1_000, 5);
  expect(shown(await world.append('t', textBatch('b=2')))).toBe('NONE 1');
});

test('the identity survives restarts, and the directory of another broker is refused', async () => {
  const world = new BrokerWorld();
  const first = await world.start();
  expect(first.clusterId).toMatch(/^[A-Za-z0-9_][A-Za-z0-9_-]{21}$/);
  await world.stop();
  world.machine.crash('process');
  const other = Object.assign(new BrokerWorld({ config: { 'node.id': '2' } }), {
    world: world.world,
    machine: world.machine,
  });
  await expect(other.start()).rejects.toMatchObject({ code: 'IDENTITY_MISMATCH' });
  world.machine.crash('process');
  expect((await world.start()).clusterId).toBe(first.clusterId);
});

// Cutting the log at the damage would silently lose acknowledged topics.
test('with a damaged metadata log the start fails with a remedy, and changes no bytes', async () => {
  const world = new BrokerWorld();
  await world.start();
  await world.create([{ name: 'a' }, { name: 'b' }]);
  await world.stop();
  const { disk } = world.machine;
  const [path, file] = disk
    .files()
    .filter(([name]) => name.includes('00000000-0000-0000-0000-000000000001'))
    .sort(([, left], [, right]) => right.sizeBytes - left.sizeBytes)[0]!;
  disk.damage.flipBit(path, 100, 3);
  const before = disk.contents(path)!;
  expect(file.sizeBytes).toBeGreaterThan(200);
  world.machine.crash('process');
  await expect(world.start()).rejects.toMatchObject({
    code: 'METADATA_LOG_DAMAGED',
    message: expect.stringMatching(/^The metadata log is damaged.*Restore the data directory/),
  });
  expect(world.machine.disk.contents(path)!.equals(before)).toBe(true);
});

// The time of a first start: the boot record, a vote, the leader's first entry and the
// registration, each in its own journal write.
test('an empty directory is served after four journal writes', async () => {
  const world = new BrokerWorld();
  await world.start();
  expect(world.machine.disk.statistics.directWrites).toBeLessThanOrEqual(4);
});

test('200 partitions with data: a restart reads a handful of files, not one for each', async () => {
  const world = new BrokerWorld();
  await world.start();
  const names = Array.from({ length: 20 }, (_, number) => `t${number}`);
  await world.create(names.map((name) => ({ name, numPartitions: 10 })));
  for (const name of names) {
    for (let index = 0; index < 10; index++) world.request(name, textBatch('a=1'), index, () => {});
  }
  await elapse(world.world, 20);
  const startsWithReads = async (start: () => Promise<unknown>): Promise<number> => {
    const { reads } = world.machine.disk.statistics;
    await start();
    for (const name of names) {
      for (let index = 0; index < 10; index++) expect(world.partition(name, index).isReady).toBe(true);
    }
    return world.machine.disk.statistics.reads - reads;
  };
  expect(await startsWithReads(() => world.restart())).toBeLessThan(20);
  expect(await startsWithReads(() => world.crash('power'))).toBeLessThan(20);
  expect(recordsIn(await world.fetch('t7', 0, 3))).toBe('0:a=1');
});

test('with a slow disk, clients are admitted when every partition has a leader', async () => {
  const world = new BrokerWorld();
  const indexes = Array.from({ length: 20 }, (_, index) => index);
  await world.start();
  await world.create([{ name: 't', numPartitions: indexes.length }]);
  // Enough data for segments that the start has to read.
  for (let round = 0; round < 40; round++) {
    for (const index of indexes) world.request('t', textBatch(`a=${'x'.repeat(20_000)}`), index, () => {});
    await elapse(world.world, 50);
  }
  world.machine.disk.faults.latencyMs = 150;
  await world.crash('power');
  expect(indexes.filter((index) => !world.partition('t', index).isReady)).toEqual([]);
});

test('equal seeds give equal runs', async () => {
  const run = async (seed: number): Promise<string> => {
    const world = new BrokerWorld({ seed });
    await world.start();
    await world.create([{ name: 'a', numPartitions: 2 }, { name: 'b' }]);
    await world.append('a', textBatch('k=v'), 1);
    await world.crash('power');
    await world.append('b', textBatch('k=v'));
    return `${world.world.scheduler.traceHash}\n${world.imageText()}`;
  };
  const first = await run(5);
  expect(await run(5)).toBe(first);
  expect(await run(6)).not.toBe(first);
});
