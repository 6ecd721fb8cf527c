import { errorName } from '../../../../protocol';
import { createWorld } from '../../../sim/host';
import { elapseUntil } from '../../../support/memory-client';
import { ControlledSite, heartbeat, joinShareGroup } from './controlled-site';

describe.each([true, false])('with live clients set to %s', (hasLiveClients) => {
  test.each([
    ['consumer', heartbeat],
    ['share', joinShareGroup],
  ])('a member can join a %s group before the start is complete', async (_type, join) => {
    const world = createWorld(1);
    const site = new ControlledSite(world, hasLiveClients, [1]);
    const outcomes: string[] = [];
    const started = site.start(() => {
      join(site.connect()).then(
        ({ errorCode }) => outcomes.push(errorName(errorCode)),
        (error: Error) => outcomes.push(error.message),
      );
      return site.pass(2_000);
    });
    await Promise.all([started, elapseUntil(world, () => outcomes.length > 0, 120_000)]);
    expect(outcomes).toEqual(['NONE']);
  });
});
