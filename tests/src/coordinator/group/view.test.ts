import { ClassicGroup } from '../../../../src/coordinator/group/classic/group';
import type { OffsetStore } from '../../../../src/coordinator/group/offset-store';
import { LazyView } from '../../../../src/coordinator/group/view';

test('a classic group whose subscriptions are not known yet is shown with no topic', () => {
  const group = new ClassicGroup('g', 0);
  group.protocolType = 'consumer';
  // The offsets are not read.
  const view = new LazyView(group, {} as OffsetStore);
  const subscribed = (): string[] => ['a', 'b'].filter((name) => view.isSubscribed(name));
  expect([group.isSubscribed('a'), subscribed()]).toEqual([true, []]);
  group.subscribedTopics = new Set(['b']);
  expect(subscribed()).toEqual(['b']);
});
