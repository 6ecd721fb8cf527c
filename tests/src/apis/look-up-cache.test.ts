import { LookUpCache } from '../../../src/apis/look-up-cache';
import { registryApi } from '../../../src/apis/registry-api';
import type { ApiRequest } from '../../../src/http/api';
import { RegistryState } from '../../../src/registry/state/state';
import { everyRight } from '../../../src/security/authorizer/permissions';
import { brokerCaller } from '../../../src/security/principal';
import { TestRegistry } from '../registry/support/memory-store';

test('a caller to whom ACLs apply gets no cached response', async () => {
  const { registry } = new TestRegistry();
  await registry.register('a', { schema: '"int"' });
  const api = registryApi(registry, () => 'cluster');
  const [target, admin] = ['/schemas/ids/1', { caller: brokerCaller, permissions: everyRight }];
  await api.handle({ method: 'GET', target, headers: {} } as ApiRequest, admin);
  expect(api.findCached!(target, undefined, admin)?.bytes).toContain('int');
  const permissions = { may: () => false, sees: () => false, mayAny: () => false };
  expect(api.findCached!(target, undefined, { ...admin, permissions })).toBeUndefined();
});

test('only successful look-ups by id are kept, and only until the state changes', async () => {
  const registry = { state: new RegistryState() };
  const cache = new LookUpCache(registry);
  let count = 0;
  const get = async (target: string, accept?: string, status = 200, padding = ''): Promise<string> => {
    const handle = async () => ({ status, headers: {}, body: [`${++count}${padding}`] });
    return (
      cache.find(target, accept)?.bytes ?? [...(await cache.fill(target, accept, handle)).body].join()
    ).trim();
  };
  const twice = async (...args: Parameters<typeof get>) => `${await get(...args)} ${await get(...args)}`;

  expect(await twice('/schemas/ids/1')).toBe('1 1');
  expect(await twice('/schemas/ids/1', 'application/json')).toBe('2 2');
  expect(await twice('/schemas/ids/2', undefined, 404)).toBe('3 4');
  expect(await twice('/schemas/ids/1/subjects')).toBe('5 6');
  expect(await twice('/schemas/ids/1?fetchMaxId=true')).toBe('7 8');
  registry.state.apply({ key: null, value: null }, 0);
  expect(await twice('/schemas/ids/1')).toBe('9 9');
  registry.state = new RegistryState();
  registry.state.apply({ key: null, value: null }, 0);
  expect(await twice('/schemas/ids/1')).toBe('10 10');
  expect(await twice('/schemas/ids/1?includeSubjects=true')).toBe('11 12');
  expect(await twice('/schemas/ids/3', undefined, 200, ' '.repeat(70_000))).toBe('13 14');
});
