import { LookUpCache } from '../../../src/apis/look-up-cache';
import { RegistryState } from '../../../src/registry/state/state';

test('only successful look-ups by id are kept, and only until the state changes', async () => {
  const registry = { state: new RegistryState() };
  const cache = new LookUpCache(registry);
  let count = 0;
  const get = async (target: string, accept?: string, status = 200): Promise<string> =>
    [
      ...(await cache.respond(target, accept, async () => ({ status, headers: {}, body: [`${++count}`] })))
        .body,
    ].join();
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
});
