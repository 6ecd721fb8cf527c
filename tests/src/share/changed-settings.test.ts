// A broker may learn of new group settings, or that it lacks them, while a fetch waits.
import { ResourceType } from '../../../src/config/config-entry';
import { textBatch } from '../../support/fixtures';
import { ShareWorld } from './share-world';

let world: ShareWorld;

beforeEach(() => {
  world = new ShareWorld();
});

function configure(name: string, value: string): void {
  world.apply({ kind: 'resource-config', resourceType: ResourceType.group, resourceName: 'g', name, value });
  world.lag.hasMissedGroupSettings = false;
}

test('no start offset is chosen with settings that turn out to be old while the state is read', () => {
  world.partitions.append(world.log, textBatch('a'));
  const response = world.request('m', { waitMs: 100 });
  world.lag.hasMissedGroupSettings = true;
  world.partitions.until(() => response.isThere);
  configure('share.auto.offset.reset', 'earliest');
  expect(world.take('m')).toBe('0:a');
});

test.each([
  ['its settings turn out to be old', () => Object.assign(world.lag, { hasMissedGroupSettings: true })],
  ['its isolation level changes', () => configure('share.isolation.level', 'read_committed')],
])('a waiting fetch acquires nothing once %s', (_name, change) => {
  world.take('m');
  const response = world.request('m', { waitMs: 500 });
  change();
  world.partitions.append(world.log, textBatch('a'));
  world.partitions.until(() => response.isThere);
  expect(response.value!.flatMap(({ acquired }) => acquired)).toEqual([]);
  world.lag.hasMissedGroupSettings = false;
  expect(world.take('m')).toBe('0:a');
});
