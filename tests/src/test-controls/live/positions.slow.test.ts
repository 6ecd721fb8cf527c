// The waits for a group end only when its members know where to read.
import { endOffsets } from '../../../../src/client/admin/offsets';
import type { Cluster } from '../../../../src/client/cluster';
import { SeededRandom } from '../../../sim/random';
import { type ControlledSite, fetchAt, heartbeat, joinShareGroup, onSite, produce } from './controlled-site';

const FIRST = { topic: 'orders', partition: 0 };
const WARNING = 'may skip the next records';
const NOT_BEGUN = 'no member has begun to read orders-0';

/** The whole seconds that the wait takes, and whether it has warned. */
async function outcome(site: ControlledSite, wait = site.controls.waitForStableGroup('g')) {
  const [seconds] = await site.outcomeOf(wait.then(() => undefined));
  return [seconds, site.lines.some((line) => line.includes(WARNING))];
}

type Action = (site: ControlledSite, app: Cluster) => Promise<unknown>;

test.each<[string, number, boolean, Action]>([
  ['has fetched', 0, false, (_site, app) => fetchAt(app, [0])],
  ['has looked up an offset and paused', 1, false, (_site, app) => endOffsets(app, [FIRST])],
  ['has committed and paused', 1, false, (site) => site.operations.commit('g', [{ ...FIRST, offset: 0 }])],
  ['shows no position', 10, true, async () => {}],
  ['has fetched beyond the end', 10, true, (_site, app) => fetchAt(app, [5])],
  [
    'has committed beyond the end',
    10,
    true,
    (site) => site.operations.commit('g', [{ ...FIRST, offset: 5 }]),
  ],
  ['is not the client that has fetched', 10, true, (site) => fetchAt(site.connect('other'), [0])],
  [
    'shares its client id with a group that may be the reader',
    10,
    true,
    (site, app) => heartbeat(site.connect(), { groupId: 'h' }).then(() => fetchAt(app, [0])),
  ],
  [
    'has yet to get a new partition that its client inspects',
    10,
    true,
    (site, app) => site.grow('orders', 2).then(() => fetchAt(app, [0, 0])),
  ],
])('a member that %s is waited for %d s (warning: %s)', (_name, seconds, hasWarned, act) =>
  onSite(false, async (site) => {
    const app = site.connect();
    await heartbeat(app);
    await act(site, app);
    expect(await outcome(site)).toEqual([seconds, hasWarned]);
  }),
);

test.each([-1, 0])(
  'what a client did before its assignment does not count (session epoch %d)',
  (sessionEpoch) =>
    onSite(false, async (site) => {
      const app = site.connect();
      await heartbeat(app);
      await endOffsets(app, [FIRST]);
      await fetchAt(app, [0], { sessionEpoch });
      await heartbeat(app, { memberEpoch: -1 });
      await heartbeat(app, { memberId: 'again' });
      await fetchAt(app, [], { sessionEpoch });
      expect(await site.controls.waitForStableGroup('g', { timeout: '3s' })).toContain(NOT_BEGUN);
    }),
);

test.each([
  ['waitForStableGroup', '45s', 15],
  ['waitForStableGroup', '4s', 4],
  ['waitForZeroLag', '4s', 4],
] as const)(
  '%s with a timeout of %s warns after %d s of a member that is not polled',
  (wait, timeout, seconds) =>
    onSite(false, async (site) => {
      await heartbeat(site.connect());
      expect(await outcome(site, site.controls[wait]('g', { timeout }))).toEqual([seconds, true]);
    }),
);

test('a share group has not started before the broker has chosen its offsets', () =>
  onSite(false, async (site) => {
    const app = site.connect();
    await joinShareGroup(app);
    // The assignment follows when the partition has been initialized.
    await site.pass(2_000);
    await joinShareGroup(app);
    expect(await site.controls.waitForStableGroup('g', { timeout: '3s' })).toContain(NOT_BEGUN);
  }));

test.each([1, 2, 3, 4, 5, 6])('a record that is sent after a wait is not skipped (seed %d)', (seed) =>
  onSite(seed % 2 === 0, async (site) => {
    const random = new SeededRandom(seed);
    const app = site.connect();
    await heartbeat(app);
    async function start(): Promise<number> {
      await site.pass(random.between(0, 3_000));
      // As a client that computes its lag first.
      if (random.pick([true, false])) await endOffsets(app, [FIRST]);
      await site.pass(random.between(0, 500));
      const [position] = (await endOffsets(app, [FIRST])).values();
      if (random.pick([true, false])) await fetchAt(app, [position!]);
      return position!;
    }
    const wait = seed > 3 ? site.controls.waitForZeroLag('g') : site.controls.waitForStableGroup('g');
    const [position] = await Promise.all([start(), wait.then(() => site.once(produce))]);
    expect([position, site.lines.join().includes(WARNING)]).toEqual([0, false]);
  }),
);
