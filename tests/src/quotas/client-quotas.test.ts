import { ClientQuotas } from '../../../src/quotas/client-quotas';
import type { QuotaEntity } from '../../../src/quotas/entity';
import { METERS_SIZE_BYTES_MAX } from '../../../src/quotas/meters';
import { quotaTable } from '../../support/quotas';

const windows = { count: 11, lengthMs: 1000 };
const addresses: Readonly<Record<string, readonly string[]>> = { 'db.example': ['10.0.0.7', '::7'] };

function quotasOf(...all: readonly (readonly [entity: QuotaEntity, name: string, value: number])[]) {
  const quotas = new ClientQuotas({
    windows,
    controllerWindows: windows,
    lookup: (host, done) => done(addresses[host] ?? [host]),
  });
  const set = (next: typeof all): void => quotas.follow(quotaTable(next));
  set(all);
  return { quotas, set };
}

const ann = { user: 'ann', clientId: 'app' };

test('a client waits until its rate is the quota again, others do not', () => {
  const { quotas } = quotasOf([{ user: 'ann' }, 'producer_byte_rate', 1000]);
  expect(quotas.produce.take(ann, 10_000, 0)).toBe(0);
  expect(quotas.produce.take(ann, 5_000, 0)).toBe(5_000);
  expect(quotas.produce.take({ ...ann, clientId: 'web' }, 0, 0)).toBe(5_000);
  expect(quotas.produce.take({ user: 'bob', clientId: 'app' }, 99_999, 0)).toBe(0);
  expect(quotas.fetch.take(ann, 99_999, 0)).toBe(0);
  expect(quotas.produce.take(ann, 0, 11_000)).toBe(0);
  expect(quotas.produce.mostAtOnce(ann, 0)).toBe(10_000);
  expect(quotas.produce.take(ann, 500, 11_000)).toBe(0);
  quotas.produce.giveBack(ann, 500, 11_000);
  expect([...quotas.produce.meters.values()].map(({ gauge }) => gauge.perSecond(11_000))).toEqual([0]);
});

test('the time in handlers costs one window at most', () => {
  const { quotas } = quotasOf([{ 'client-id': null }, 'request_percentage', 1]);
  expect(quotas.request.take(ann, 10, 0)).toBe(0);
  expect(quotas.request.take(ann, 500, 0)).toBe(1000);
});

test('a burst of new partitions is allowed once; then strict clients are refused, others wait', () => {
  const { quotas } = quotasOf([{ user: null }, 'controller_mutation_rate', 2]);
  const take = (isStrict: boolean, count: number, nowMs: number) =>
    quotas.mutations.take({ ...ann, isStrict }, count, nowMs);
  expect(take(true, 30, 0)).toEqual({ isRefused: false, waitMs: 0 });
  expect(take(true, 1, 0)).toEqual({ isRefused: true, waitMs: 4_000 });
  expect(take(false, 2, 1_000)).toEqual({ isRefused: false, waitMs: 4_000 });
  expect(take(true, 1, 5_000)).toEqual({ isRefused: false, waitMs: 0 });
  expect(quotas.mutations.take(undefined, 1_000, 0)).toEqual({ isRefused: false, waitMs: 0 });
});

test('an address may open so many connections, and refused ones do not count', () => {
  const { quotas } = quotasOf(
    [{ ip: 'db.example' }, 'connection_creation_rate', 1],
    [{ ip: null }, 'connection_creation_rate', 2],
  );
  const opened = (address: string, nowMs: number): number => {
    let count = 0;
    for (let attempt = 0; attempt < 100; attempt++)
      if (quotas.addresses.connect(address, nowMs) === 0) count++;
    return count;
  };
  expect([opened('10.0.0.7', 0), opened('::7', 0), opened('10.0.0.8', 0)]).toEqual([10, 10, 20]);
  expect(quotas.addresses.connect('10.0.0.7', 1_000)).toBe(1000);
  for (let nowMs = 1_000; nowMs < 11_000; nowMs += 1_000) expect(opened('10.0.0.7', nowMs)).toBe(0);
  expect(opened('10.0.0.7', 11_000)).toBe(10);
});

test('without quotas no client is throttled, and earlier measurements are dropped', () => {
  const { quotas, set } = quotasOf([{ user: null }, 'consumer_byte_rate', 1]);
  expect(quotas.isActive).toBe(true);
  quotas.fetch.take(ann, 1_000, 0);
  set([]);
  expect(quotas.isActive).toBe(false);
  expect(quotas.fetch.take(ann, 1_000, 0)).toBe(0);
  expect([...quotas.fetch.meters.values()]).toEqual([]);
});

test('clients that have gone take no memory', () => {
  const { quotas } = quotasOf([{ 'client-id': null }, 'consumer_byte_rate', 1000]);
  for (let at = 0; at < 20_000; at++) quotas.fetch.take({ user: 'ann', clientId: String(at) }, 1, at * 100);
  expect([...quotas.fetch.meters.values()].length).toBeLessThan(2_000);
});

test('one more quota reads only that quota, and resolves only its host', () => {
  const hosts: string[] = [];
  const quotas = new ClientQuotas({
    windows,
    controllerWindows: windows,
    lookup: (host) => hosts.push(host),
  });
  const before = quotaTable([
    [{ ip: 'db.example' }, 'connection_creation_rate', 1],
    [{ user: 'bob' }, 'producer_byte_rate', 1],
  ]);
  quotas.follow(before);
  const reads = [...before.values()].map(({ values }) => jest.spyOn(values, 'get'));
  quotas.follow(quotaTable([[{ user: 'ann' }, 'producer_byte_rate', 1000]], before));
  expect(reads.flatMap(({ mock }) => mock.calls)).toEqual([]);
  expect(hosts).toEqual(['db.example']);
  expect(quotas.produce.take(ann, 15_000, 0)).toBe(5_000);
  quotas.follow(before);
  expect(quotas.produce.take(ann, 15_000, 0)).toBe(0);
});

test('an address keeps its own quota when that of its host name is removed', () => {
  const own = [{ ip: '10.0.0.7' }, 'connection_creation_rate', 1] as const;
  const { quotas, set } = quotasOf(own, [{ ip: 'db.example' }, 'connection_creation_rate', 1]);
  set([own]);
  const acceptedCount = (address: string): number =>
    Array.from({ length: 20 }, () => quotas.addresses.connect(address, 0)).filter((ms) => ms === 0).length;
  expect([acceptedCount('10.0.0.7'), acceptedCount('::7')]).toEqual([10, 20]);
});

test('meters of long client ids stay within their limit, and an active client keeps its meter', () => {
  const { quotas } = quotasOf([{ 'client-id': null }, 'producer_byte_rate', 1000]);
  quotas.produce.take(ann, 50_000, 0);
  for (let nowMs = 0; nowMs < 1_000; nowMs++) {
    quotas.produce.take({ user: 'bob', clientId: String(nowMs).padEnd(10_000) }, 1, nowMs);
    expect(quotas.produce.take(ann, 0, nowMs)).toBeGreaterThan(0);
  }
  expect([...quotas.produce.meters.values()].length).toBeLessThan(METERS_SIZE_BYTES_MAX / 40_000);
});

test('a throttle time fits into a response', () => {
  const { quotas } = quotasOf([{ user: 'ann' }, 'producer_byte_rate', 1]);
  expect(quotas.produce.take(ann, 100_000_000, 0)).toBe(2 ** 31 - 1);
});
