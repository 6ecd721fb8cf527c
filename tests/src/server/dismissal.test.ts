import {
  AlterClientQuotasRequest,
  AlterClientQuotasResponse,
  MetadataRequest,
  MetadataResponse,
  ProduceResponse,
} from '../../../protocol';
import { SILENCE_MS } from '../../../src/handlers/producer-habits';
import { BLOCKED_MS, DISMISSAL_MS_MAX } from '../../../src/server/dismissal';
import { decodeReply } from '../../support/memory-client';
import { MovingCluster } from '../../support/moving-cluster';
import { OldProducer } from '../../support/old-producer';

const NOT_LEADER = 'NOT_LEADER_OR_FOLLOWER';

/** A producer's connections to broker 1, which leads `t-0` and is about to stop, and to broker 2, which leads `t-1`. */
async function start() {
  const assignments = [
    [1, 2, 3],
    [2, 3, 1],
  ];
  const cluster = await MovingCluster.with(assignments, { nodeIds: [1, 2, 3] });
  await cluster.pass(500);
  cluster.world.network.faults.delayMs = 2;
  return {
    cluster,
    first: await OldProducer.connect(cluster, 1),
    second: await OldProducer.connect(cluster, 2),
  };
}

/** Stops broker 1 while `step` is repeated, until that returns false. Returns the texts of all steps. */
async function stopDuring(
  cluster: MovingCluster,
  step: (text: string) => Promise<boolean>,
): Promise<string[]> {
  const texts = ['first'];
  await step('first');
  void cluster.broker(1).stop();
  do texts.push(`r${texts.length}`);
  while (await step(texts.at(-1)!));
  await cluster.stop(1);
  return texts;
}

test('a client that awaits its sends to two brokers finds the connection closed between two of them', async () => {
  const { cluster, first, second } = await start();
  const texts = await stopDuring(cluster, async (text) => {
    first.send(text);
    second.send(text, { index: 1 });
    expect([...(await first.results()), ...(await second.results())]).not.toContain(NOT_LEADER);
    return !first.client.isClosed;
  });
  expect(await cluster.read()).toBe(texts.join(' '));
});

test('a client that keeps writing only to the stopping broker gets one error, for records that are not stored', async () => {
  const { cluster, first } = await start();
  const texts = await stopDuring(cluster, async (text) => (await first.write(text)) !== NOT_LEADER);
  expect(await cluster.read()).toBe(texts.slice(0, -1).join(' '));
});

test('a client that keeps writing to other brokers too gets one error, for records that are stored', async () => {
  const { cluster, first, second } = await start();
  const texts = await stopDuring(cluster, async (text) => {
    second.send(text, { index: 1 });
    return (await first.write(text)) !== NOT_LEADER;
  });
  expect(await cluster.read()).toBe(texts.join(' '));
});

test('another old client without idempotence gets no error for stored records, which its retry would duplicate', async () => {
  const { cluster, first, second } = await start();
  const producer = '-1/-1/-1';
  const texts = await stopDuring(cluster, async (text) => {
    second.send(text, { index: 1, producer });
    return (await first.write(text, { producer })) !== NOT_LEADER;
  });
  expect(await cluster.read()).toBe(texts.slice(0, -1).join(' '));
});

describe.each([
  ['compresses', () => ({ compression: 'gzip' as const })],
  ['queues idempotent calls', (count: number) => ({ producer: `7/0/${2 * count}` })],
])('a client that %s', (_name, writingOf) => {
  /** Two calls, of which the second follows the first at once. */
  async function startWriting() {
    const started = await start();
    let count = 0;
    async function write(): Promise<number | string> {
      const result = await started.first.write('a b', writingOf(count));
      if (result !== NOT_LEADER) count++;
      return result;
    }
    await write();
    await write();
    return { ...started, write };
  }

  test.each([20, 400, BLOCKED_MS - 100])(
    'gets an error before its connection ends, if a call waits for %i ms before it writes',
    async (waitMs) => {
      const { cluster, first, write } = await startWriting();
      void cluster.broker(1).stop();
      do {
        await cluster.pass(waitMs);
        expect(first.client.isClosed).toBe(false);
      } while ((await write()) !== NOT_LEADER);
      // This call has begun before the refresh of the metadata.
      await cluster.pass(waitMs);
      expect(await write()).toEqual(expect.any(Number));
      await cluster.eventually(() => first.client.isClosed, BLOCKED_MS + 100);
      await cluster.stop(1);
    },
  );

  test('does not delay the stop if it has long been idle', async () => {
    const { cluster, first } = await startWriting();
    await cluster.pass(SILENCE_MS);
    void cluster.broker(1).stop();
    await cluster.eventually(() => first.client.isClosed, 300);
    await cluster.stop(1);
  });

  test.each([0, 400])(
    'gets no error if it awaits its calls to two brokers, which wait for %i ms before they write',
    async (waitMs) => {
      const { cluster, first, second, write } = await startWriting();
      let count = 0;
      const writeElsewhere = () => second.write('a b', { ...writingOf(count++), index: 1 });
      await writeElsewhere();
      await writeElsewhere();
      await stopDuring(cluster, async () => {
        await cluster.pass(waitMs);
        expect(first.client.isClosed).toBe(false);
        second.send('a b', { ...writingOf(count++), index: 1 });
        expect([await write(), ...(await second.results())]).not.toContain(NOT_LEADER);
        return !first.client.isClosed;
      });
    },
  );
});

test('an idempotent client that pauses between its calls gets no error, whose retry could duplicate records', async () => {
  const { cluster, first } = await start();
  let count = 0;
  await stopDuring(cluster, async () => {
    expect(await first.write('a b', { producer: `7/0/${2 * count}` })).toBe(2 * count++);
    await cluster.pass(60);
    return !first.client.isClosed;
  });
});

test('a client that ignores the error does not prevent the stop', async () => {
  const { cluster, first } = await start();
  const { scheduler } = cluster.world;
  const startMs = scheduler.nowMs;
  await stopDuring(cluster, async (text) => {
    first.send(text);
    await cluster.pass(8);
    return !first.client.isClosed;
  });
  expect(scheduler.nowMs - startMs).toBeLessThan(DISMISSAL_MS_MAX + 1_000);
});

test('a request that crosses the end of the stream is stored', async () => {
  const { cluster, first } = await start();
  await first.write('a');
  await cluster.pass(1_000);
  cluster.world.network.faults.delayMs = 30;
  void cluster.broker(1).stop();
  await cluster.untilTrue(() => cluster.broker(1).services.metadata.image.brokers.get(1)!.isFenced);
  // The broker closes the connection about now, which the client learns 30 ms later.
  await cluster.pass(200);
  first.send('b');
  await cluster.stop(1);
  expect([first.client.frames.length, await cluster.read()]).toEqual([1, 'a b']);
});

test('the stopping broker stays in the Metadata of old clients until it is gone', async () => {
  const { cluster, first } = await start();
  const listed = async (version: number): Promise<number[]> => {
    const { brokers } = await cluster.request(3, MetadataRequest, MetadataResponse, version, { topics: [] });
    return brokers.map(({ nodeId }) => nodeId);
  };
  await stopDuring(cluster, async (text) => {
    if ((await first.write(text)) !== NOT_LEADER) return true;
    expect([await listed(6), await listed(7)]).toEqual([
      [1, 2, 3],
      [2, 3],
    ]);
    return false;
  });
  await cluster.pass(100);
  expect(await listed(6)).toEqual([2, 3]);
});

test('a client that expects no responses loses nothing, and does not delay the stop', async () => {
  const { cluster, first } = await start();
  const { scheduler } = cluster.world;
  const startMs = scheduler.nowMs;
  const texts = await stopDuring(cluster, async (text) => {
    first.send(text, { acks: 0 });
    await cluster.pass(3);
    return !first.client.isClosed;
  });
  expect(scheduler.nowMs - startMs).toBeLessThan(500);
  expect(await cluster.read()).toBe(texts.join(' '));
});

test('newer clients of the other brokers are not delayed', async () => {
  const { cluster, first } = await start();
  const newer = await OldProducer.connect(cluster, 2, { version: 8 });
  const { scheduler } = cluster.world;
  let longestMs = 0;
  await stopDuring(cluster, async (text) => {
    first.send(text);
    const startMs = scheduler.nowMs;
    await newer.write(text, { index: 1 });
    longestMs = Math.max(longestMs, scheduler.nowMs - startMs);
    return !first.client.isClosed;
  });
  expect(longestMs).toBeLessThan(100);
});

describe('a client that is above its quota', () => {
  const LARGE = 'x'.repeat(1_400);

  /** Both brokers throttle the client for about five seconds. */
  async function startThrottled() {
    const started = await start();
    const { cluster, first, second } = started;
    const entries = [
      {
        entity: [{ entityType: 'client-id', entityName: null }],
        ops: [{ key: 'producer_byte_rate', value: 100, remove: false }],
      },
    ];
    await cluster.request(1, AlterClientQuotasRequest, AlterClientQuotasResponse, 1, {
      entries,
      validateOnly: false,
    });
    await cluster.pass(500);
    await first.write(LARGE);
    await second.write(LARGE, { index: 1 });
    return started;
  }

  const throttleMsOf = ({ client, version }: OldProducer): number =>
    decodeReply(ProduceResponse, version, client.frames.at(-1)!).throttleTimeMs;

  test('can send the request that it has kept back, which is stored and not throttled again', async () => {
    const { cluster, first } = await startThrottled();
    expect(throttleMsOf(first)).toBeGreaterThan(4_500);
    void cluster.broker(1).stop();
    await cluster.pass(throttleMsOf(first));
    expect(first.client.isClosed).toBe(false);
    await first.write('b');
    expect(throttleMsOf(first)).toBe(0);
    await cluster.stop(1);
    expect(await cluster.read()).toBe(`${LARGE} b`);
  });

  test('is served at once if it ignores its throttle time', async () => {
    const { cluster, first } = await startThrottled();
    const { scheduler } = cluster.world;
    const startMs = scheduler.nowMs;
    void cluster.broker(1).stop();
    expect(await first.write('b')).toBe(1);
    expect(scheduler.nowMs - startMs).toBeLessThan(2_000);
  });
});
