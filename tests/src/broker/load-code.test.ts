import { loadCode } from '../../../src/broker/load-code';
import { BrokerWorld } from '../../support/broker-world';
import { lineLogger } from '../../support/fixtures';

test('loading is repeated after a shortage, and not after another error', async () => {
  const world = new BrokerWorld();
  const loadAfter = (...codes: string[]): Promise<string> => {
    const load = async (): Promise<string> => {
      const code = codes.shift();
      if (code !== undefined) throw Object.assign(new Error(code), { code });
      return 'loaded';
    };
    return world.until(loadCode(load, world.machine.host.monotonic, lineLogger(world.lines)));
  };
  expect(await loadAfter('EMFILE', 'ENOMEM')).toBe('loaded');
  await expect(loadAfter('ENOENT')).rejects.toThrow('ENOENT');
  expect(world.lines).toEqual([expect.stringContaining('EMFILE')]);
});
