// A reset waits until the application has caught up.
import { OffsetFetchRequest, OffsetFetchResponse } from '../../../protocol';
import { SeededRandom } from '../../sim/random';
import { type ControlledSite, fetchAt, heartbeat, onSite, produce } from './live/controlled-site';

const LATE = expect.stringMatching(/^Group g \("app" .* not caught up within 6 s.*orders-0 has lag 1/);

const commit = (site: ControlledSite, groupId = 'g', topic = 'orders', offset = 1) =>
  site.operations.commit(groupId, [{ topic, partition: 0, offset }]);

test.each([
  [2_000, true, false, [2]],
  [2_000, false, false, [2]],
  [1_000, true, true, [3]],
  [4_000, false, true, [4]],
  [10_000, true, false, [6, LATE]],
  [10_000, true, true, [6, LATE]],
])(
  'a reset waits for a commit after %d ms (live clients: %s, after a failure: %s)',
  (delayMs, isLive, afterFailure, expected) =>
    onSite(isLive, async (site) => {
      const app = site.connect();
      await heartbeat(app);
      await site.controls.reset();
      await heartbeat(isLive ? app : site.connect());
      await site.once(produce);
      const resetting = site.outcomeOf(site.controls.reset({ afterFailure }));
      await site.pass(delayMs);
      await commit(site);
      expect(await resetting).toEqual(expected);
    }),
);

test.each([
  [1, [0]],
  [0, [6, LATE]],
])('a group without an offset that began at %d, and has fetched to the end, costs %j', (first, expected) =>
  onSite(true, async (site) => {
    const app = site.connect();
    await site.once(produce);
    await heartbeat(app);
    await (await app.any()).send(
      { request: OffsetFetchRequest, response: OffsetFetchResponse, versionMax: 7 },
      { groupId: 'g', topics: [{ name: 'orders', partitionIndexes: [0] }] },
    );
    for (const offset of [first, 1]) await fetchAt(app, [offset]);
    expect(await site.outcomeOf(site.controls.reset())).toEqual(expected);
  }),
);

test('a topic that a group has stopped reading does not count', () =>
  onSite(true, async (site) => {
    await site.once(produce);
    await commit(site, 'g', 'orders', 0);
    await heartbeat(site.connect(), { topics: ['missing'] });
    expect(await site.outcomeOf(site.controls.reset())).toEqual([0]);
  }));

test.each([true, false])('the consumer of a passed test counts only with live clients: %s', (isLive) =>
  onSite(isLive, async (site) => {
    await site.controls.beginTest();
    await heartbeat(site.connect());
    await site.once(produce);
    await site.controls.beginTest();
    const outcome = await site.outcomeOf(site.controls.reset());
    expect(outcome.some((one) => String(one).includes('has not caught up'))).toBe(isLive);
  }),
);

test.each([1, 2, 3, 4])('no output of a chain of services outlives a reset (seed %d)', (seed) =>
  onSite(true, async (site) => {
    const random = new SeededRandom(seed);
    const app = site.connect();
    const topics = ['orders', 'invoices', 'audit'];
    for (const topic of topics.slice(1)) await site.create(topic);
    const groups = seed % 2 === 0 ? [0, 1] : [1, 0];
    for (const at of groups) await heartbeat(app, { groupId: `g${at}`, topics: [topics[at]!] });
    await site.controls.beginTest();
    await site.controls.sendRecord({ topic: 'orders', value: 'a' });
    await site.controls.awaitRecords('orders', {});
    async function serve(): Promise<void> {
      for (const at of [0, 1]) {
        await site.pass(random.between(0, 2_000));
        await produce(app, topics[at + 1]);
        await site.pass(random.between(0, 500));
        await commit(site, `g${at}`, topics[at]);
      }
    }
    const [warned] = await Promise.all([site.controls.reset(), serve()]);
    expect([warned, topics.flatMap((topic) => site.controls.logsWithRecords(topic))]).toEqual([
      undefined,
      [],
    ]);
  }),
);
