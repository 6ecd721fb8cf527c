import { gzipSync } from 'node:zlib';
import { CompressionCode, nodeCodecs } from '../../../protocol/batch';
import { chargedCodecs } from '../../../src/http/charged-codecs';
import { jsonPieces } from '../../../src/http/json';
import { HttpMemory, type MemoryAccount } from '../../../src/http/memory';
import { nextTurn } from '../../../src/http/next-turn';
import { Shares } from '../../../src/http/shares';

const MB = 1_000_000;

test('one principal can use a whole limit, and each further one half of the remaining reserve', () => {
  const shares = new Shares(() => 256);
  const takeAll = (principal: string): number => (shares.maybeTake(principal) ? 1 + takeAll(principal) : 0);
  expect([...'abcdefghi'].map(takeAll)).toEqual([256, 32, 16, 8, 4, 2, 1, 1, 0]);
  shares.release('a', 100);
  expect(takeAll('a')).toBe(36);
});

test('a listing above the limit runs alone, and its request can still reserve the whole limit', async () => {
  const memory = new HttpMemory(
    () => MB,
    undefined,
    () => 50 * MB,
  );
  const [first, second] = [memory.open('a'), memory.open('b')];
  await first.reserveListing('groups');
  const waiting = second.reserveListing('groups');
  expect(memory.hasWaiters).toBe(true);
  await first.reserve('batch', MB);
  await expect(first.reserve('text', 1)).rejects.toMatchObject({ status: 413 });
  first.close();
  await waiting;
  second.close();
  expect(memory.usedBytes).toBe(0);
});

test('one scrape at a time does not wait for the listings of others', async () => {
  const memory = new HttpMemory(
    () => MB,
    undefined,
    () => MB,
  );
  await memory.open('a').reserveListing('groups');
  const [first, second, third] = [memory.open('b'), memory.open('b'), memory.open('b')];
  void first.reserveListing('metrics');
  expect(memory.hasWaiters).toBe(false);
  const waiting = second.reserveListing('metrics');
  expect(memory.hasWaiters).toBe(true);
  second.close();
  await expect(waiting).rejects.toThrow();
  first.close();
  void third.reserveListing('metrics');
  expect(memory.hasWaiters).toBe(false);
});

test('requests that grow in steps all finish, within a bound', async () => {
  const memory = new HttpMemory(() => 10 * MB);
  let peakBytes = 0;
  const run = async (_: unknown, index: number): Promise<void> => {
    const account = memory.open(`user${index % 5}`);
    for (const [step, part] of (['fetch', 'batch', 'text'] as const).entries()) {
      const bytes = ((index + 1) * (step + 3) * 104_729) % (3 * MB);
      if (index % 2 === 0) await account.reserve(part, bytes);
      else await account.retrying(async () => account.charge(part, bytes));
      peakBytes = Math.max(peakBytes, memory.usedBytes);
      await nextTurn();
    }
    account.close();
  };
  await Promise.all(Array.from({ length: 100 }, run));
  expect(peakBytes).toBeGreaterThan(5 * MB);
  expect(peakBytes).toBeLessThanOrEqual(16.25 * MB);
  expect(memory.usedBytes).toBe(0);
});

test('a request that can never fit is rejected at once', async () => {
  const account = new HttpMemory(() => MB).open('a');
  await account.reserve('body', MB);
  await expect(account.reserve('values', 1)).rejects.toMatchObject({ status: 413 });
});

test('another principal does not wait behind the queue of the first', async () => {
  const memory = new HttpMemory(() => MB);
  const order: string[] = [];
  const run = async (account: MemoryAccount): Promise<void> => {
    await account.reserve('body', MB);
    await nextTurn();
    order.push(account.principal);
    account.close();
  };
  await Promise.all([...'aaab'].map((principal) => run(memory.open(principal))));
  expect(order.join('')).toBe('abaa');
});

test('a wait ends with its timeout or its request, or when a stalled client has been disconnected', async () => {
  const times = { waitMs: 5, stallMs: 5 };
  const memory = new HttpMemory(() => MB, times);
  const holder = memory.open('a', () => holder.close());
  await holder.reserve('body', MB);
  await expect(memory.open('b').reserve('body', MB)).rejects.toMatchObject({ status: 503 });
  times.waitMs = 60_000;
  const leaving = memory.open('b');
  const waiting = leaving.reserve('body', MB);
  leaving.cancel();
  await expect(waiting).rejects.toThrow('has ended');
  holder.isWaitingForClient = true;
  await expect(memory.open('b').reserve('body', MB)).resolves.toBeUndefined();
});

test('only the time spent waiting for a client counts against it, and a trickle does not reset that time', async () => {
  jest.useFakeTimers();
  try {
    const memory = new HttpMemory(() => MB);
    const disconnect = jest.fn();
    const [first, upload] = [memory.open('a'), memory.open('a', disconnect)];
    await first.reserve('body', MB);
    await upload.reserve('body', 0.1 * MB);
    const growing = upload.reserve('body', 0.6 * MB);
    const last = memory.open('a').reserve('body', MB);
    jest.advanceTimersByTime(10_000);
    first.close();
    await growing;
    for (let second = 1; second <= 5; second++) {
      expect(disconnect).not.toHaveBeenCalled();
      await upload.reserve('body', 0.6 * MB + second);
      upload.isWaitingForClient = true;
      jest.advanceTimersByTime(1_000);
      upload.isWaitingForClient = false;
    }
    expect(disconnect).toHaveBeenCalledTimes(1);
    upload.close();
    await last;
  } finally {
    jest.useRealTimers();
  }
});

test('a large value is printed in bounded pieces', () => {
  const value = {
    absent: undefined,
    text: `a${'😀'.repeat(50_000)}`,
    rows: [undefined, '\0'.repeat(500_000), {}],
  };
  const pieces = [...jsonPieces(value)];
  expect(JSON.stringify(JSON.parse(pieces.join(''))) === JSON.stringify(value)).toBe(true);
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(200_000);
});

test('a batch is charged in steps as it turns out to be larger', async () => {
  const memory = new HttpMemory(() => 100 * MB);
  const codecs = nodeCodecs();
  const { decompress } = chargedCodecs(codecs, memory.open('a'));
  const attempt = (sizeBytes: number) =>
    new Promise((resolve) =>
      decompress(CompressionCode.gzip, gzipSync(Buffer.alloc(sizeBytes)), 6 * MB, (error, plain) =>
        resolve([
          (error as NodeJS.ErrnoException | null)?.code ?? plain.length,
          Math.round(memory.usedBytes / MB),
        ]),
      ),
    );
  const results = [await attempt(MB), await attempt(2 * MB), await attempt(7 * MB)];
  codecs.close?.();
  expect(results).toEqual([
    [MB, 1],
    [2 * MB, 4],
    ['TOO_LARGE', 6],
  ]);
});
