import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  ErrorCode,
  encodeConsumerProtocolSubscription,
  HeartbeatRequest,
  HeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetFetchRequest,
  OffsetFetchResponse,
  SyncGroupRequest,
  SyncGroupResponse,
} from '../../../../protocol';
import { findGroup } from '../../../../src/client/admin/group-descriptions';
import type { Cluster } from '../../../../src/client/cluster';
import { type ControlledSite, fetchAt, heartbeat, joinShareGroup, onSite, produce } from './controlled-site';

const memberCount = (site: ControlledSite) => site.operations.groupView('g')!.memberCount;
const named = (client: string, reason: string) =>
  expect.stringMatching(new RegExp(`^Consumer "${client}" .* group g was left open.*${reason}`));

const sendJoin = async (client: Cluster, memberId: string, topic = 'orders') =>
  (await client.coordinator('g')).send(
    { request: JoinGroupRequest, response: JoinGroupResponse, versionMax: 3 },
    {
      groupId: 'g',
      memberId,
      sessionTimeoutMs: 45_000,
      rebalanceTimeoutMs: 300_000,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: encodeConsumerProtocolSubscription({ topics: [topic] }, 0) }],
    },
  );

/** Joins with the classic protocol, and returns a function that sends a heartbeat. */
async function joinClassic(client: Cluster, topic = 'orders'): Promise<() => Promise<number>> {
  const connection = await client.coordinator('g');
  const { generationId, memberId } = await sendJoin(client, '', topic);
  const member = { groupId: 'g', generationId, memberId };
  const { errorCode } = await connection.send(
    { request: SyncGroupRequest, response: SyncGroupResponse },
    { ...member, protocolType: 'consumer', protocolName: 'range', assignments: [] },
  );
  expect(errorCode).toBe(ErrorCode.NONE);
  return async () =>
    (await connection.send({ request: HeartbeatRequest, response: HeartbeatResponse }, member)).errorCode;
}

async function joinModern(client: Cluster, memberId: string): Promise<() => Promise<number>> {
  const { memberEpoch } = await heartbeat(client, { memberId });
  return async () => (await heartbeat(client, { memberId, memberEpoch })).errorCode;
}

const connectAsLibrdkafka = async (client: Cluster) =>
  (await client.any()).send(
    { request: ApiVersionsRequest, response: ApiVersionsResponse },
    { clientSoftwareName: 'librdkafka', clientSoftwareVersion: '2.0.0' },
  );

async function offsetFor(client: Cluster): Promise<number> {
  const { topics } = await (await client.any()).send(
    { request: OffsetFetchRequest, response: OffsetFetchResponse, versionMax: 7 },
    { groupId: 'g', topics: [{ name: 'orders', partitionIndexes: [0] }] },
  );
  return topics[0]!.partitions[0]!.committedOffset;
}

test.each([
  ['classic', (client: Cluster) => joinClassic(client), ErrorCode.REBALANCE_IN_PROGRESS],
  ['consumer', joinModern, ErrorCode.UNKNOWN_MEMBER_ID],
])('a %s member that was left open gives way at once, and its commits are undone', (_name, join, rejoin) =>
  onSite(true, async (site) => {
    await site.controls.endSetup();
    await site.controls.reset();
    const old = site.connect('old');
    const beat = await join(old, 'old');
    await site.once(produce);
    await site.controls.reset();
    await site.once(produce);
    await site.operations.commit('g', [{ topic: 'orders', partition: 0, offset: 2 }]);

    const fresh = site.connect('new');
    expect(await site.outcomeOf(join(fresh, 'new').then(() => undefined))).toEqual([0]);
    expect([await offsetFor(fresh), await beat()]).toEqual([1, rejoin]);
    const idleBeat = await join(old, 'old');
    expect([await idleBeat(), memberCount(site)]).toEqual([ErrorCode.NONE, 1]);
    expect(await site.controls.explain({ group: 'g' })).toContainEqual(named('old', 'a later test uses'));
    expect(await site.outcomeOf(site.controls.reset())).toEqual([0, named('old', 'a later test uses')]);
    expect(await idleBeat()).toBe(rejoin);
    expect(site.lines.join()).not.toContain('without a heartbeat');
  }),
);

test.each([
  [true, 'orders', 0],
  [true, 'other', 6],
  [false, 'orders', 6],
])(
  'with two partitions and a marked setup (%s) or else a failure, a member of %s that is no longer polled costs %d s',
  (isMarked, topic, seconds) =>
    onSite(true, async (site) => {
      await site.grow('orders', 2);
      if (isMarked) await site.controls.endSetup();
      await site.controls.reset();
      await joinClassic(site.connect('old'), topic);
      await site.controls.reset({ afterFailure: !isMarked });
      expect(await site.outcomeOf(joinClassic(site.connect('new')).then(() => undefined))).toEqual([seconds]);
      expect(site.lines).toContainEqual(named('old', 'removed'));
    }),
);

test.each<[string, (site: ControlledSite, app: Cluster) => Promise<unknown>]>([
  ['joined in the setup', (site, app) => heartbeat(app).then(() => site.controls.endSetup())],
  [
    'only looked for its group in the setup',
    async (site, app) => {
      await app.coordinator('g');
      await site.controls.endSetup();
      await site.controls.reset();
      await heartbeat(app);
    },
  ],
  [
    'was still connecting in the background at the end of the setup',
    async (site, app) => {
      await connectAsLibrdkafka(app);
      await Promise.all([site.controls.endSetup(), site.pass(200).then(() => app.coordinator('g'))]);
      await heartbeat(app);
    },
  ],
  [
    'was restarted by a test',
    async (site, app) => {
      await heartbeat(app);
      await site.controls.endSetup();
      await site.controls.reset();
      await heartbeat(app, { memberEpoch: -1 });
      await heartbeat(site.connect('restarted'));
    },
  ],
  [
    'started after a reset, with tests that mark no setup,',
    async (site, app) => {
      await site.controls.reset();
      await heartbeat(app);
    },
  ],
])('an application that %s stays in its group', (_name, start) =>
  onSite(true, async (site) => {
    await start(site, site.connect());
    await site.controls.reset();
    await heartbeat(site.connect('second'), { memberId: 'second' });
    expect(memberCount(site)).toBe(2);
  }),
);

test('a test waits only for the librdkafka clients that have connected during its setup', () =>
  onSite(true, async (site) => {
    const { monotonic } = site.operations.services.host;
    const waitMs = async (): Promise<number> => {
      const startMs = monotonic.nowMs();
      await site.controls.beginTest();
      return monotonic.nowMs() - startMs;
    };
    await site.once(connectAsLibrdkafka);
    expect(await waitMs()).toBeGreaterThan(400);
    await connectAsLibrdkafka(site.connect('of a test'));
    expect(await waitMs()).toBeLessThan(100);
    await site.controls.beginSetup();
    await site.connect('other').any();
    expect(await waitMs()).toBeLessThan(100);
  }));

test.each([true, false])(
  "a test's member leaves the application's group if the test failed: %s",
  (afterFailure) =>
    onSite(true, async (site) => {
      await heartbeat(site.connect());
      await site.controls.reset();
      const extra = site.connect('extra');
      await joinModern(extra, 'extra');
      await site.controls.reset({ afterFailure });
      await site.controls.reset();
      await joinModern(extra, 'extra');
      expect(memberCount(site)).toBe(afterFailure ? 1 : 2);
    }),
);

test("after a failure, a reset removes a result that follows its commit, and names the test's consumers", () =>
  onSite(true, async (site) => {
    const app = site.connect();
    await site.create('shipped');
    await heartbeat(app, { groupId: 'app' });
    await site.controls.beginTest();
    await joinModern(site.connect('worker'), 'worker');
    await site.controls.sendRecord({ topic: 'orders', value: 'a' });
    await site.operations.commit('app', [{ topic: 'orders', partition: 0, offset: 1 }]);
    const resetting = site.outcomeOf(site.controls.reset({ afterFailure: true }));
    await site.pass(2_000);
    await produce(app, 'shipped');
    expect(await resetting).toEqual([3, named('worker', '')]);
    expect(site.controls.logsWithRecords('shipped')).toEqual([]);
    await heartbeat(site.connect('next'), { groupId: 'next' });
    expect(memberCount(site)).toBe(0);
  }));

test('an application that was starting at the reset gets the records of the test', () =>
  onSite(true, async (site) => {
    const app = site.connect();
    await app.describe(['orders']);
    await app.coordinator('g');
    await site.controls.reset();
    await site.once(produce);
    await heartbeat(app);
    expect([await offsetFor(app), await offsetFor(site.connect('admin'))]).toEqual([0, -1]);
  }));

test.each([0, 1, 'share'] as const)(
  "a test's group that starts at %s is reported if it skips a record",
  (start) =>
    onSite(true, async (site) => {
      await site.controls.endSetup();
      await site.controls.reset();
      await site.once(produce);
      const app = site.connect();
      if (start === 'share') await joinShareGroup(app);
      else {
        await heartbeat(app);
        expect(await offsetFor(app)).toBe(-1);
        await fetchAt(app, [start]);
      }
      const isReported = (wait: Promise<unknown>) =>
        wait.catch(({ message }: Error) =>
          message.includes('Group g started after records were sent to orders-0'),
        );
      expect(await isReported(site.controls.awaitRecords('shipped', { timeout: 0 }))).toBe(start !== 0);
      expect(await isReported(site.controls.waitForZeroLag('g', { timeout: 0 }))).toBe(start !== 0);
      await site.controls.reset();
      expect(await isReported(site.controls.awaitRecords('shipped', { timeout: 0 }))).toBe(false);
    }),
);

test('a member that has completed one rebalance is not removed during the next', () =>
  onSite(true, async (site) => {
    const app = site.connect();
    let { memberEpoch } = await heartbeat(app);
    await site.controls.reset();
    await site.pass(2_000);
    await joinModern(site.connect('second'), 'second');
    await site.pass(1_000);
    ({ memberEpoch } = await heartbeat(app, { memberEpoch }));
    expect(site.operations.groupView('g')!.state).toBe('Stable');
    await site.pass(10_000);
    await joinModern(site.connect('third'), 'third');
    await site.pass(2_000);
    expect((await heartbeat(app, { memberEpoch })).errorCode).toBe(ErrorCode.NONE);
  }));

test("a failed test's member does not take the place of an application that has ended", () =>
  onSite(true, async (site) => {
    const app = site.connect();
    await heartbeat(app);
    await site.controls.endSetup();
    await site.controls.reset();
    await joinModern(site.connect('old'), 'old');
    await heartbeat(app, { memberEpoch: -1 });
    await site.controls.reset({ afterFailure: true });
    await joinModern(site.connect('new'), 'new');
    expect(memberCount(site)).toBe(1);
  }));

test.each([true, false])(
  'without marks, an application may hold up a rebalance (live clients: %s)',
  (isLive) =>
    onSite(isLive, async (site) => {
      if (!isLive) await site.controls.reset();
      const { memberId } = await sendJoin(site.connect(), '');
      await site.controls.reset();
      if (!isLive) {
        const again = site.connect();
        await sendJoin(again, memberId);
        await joinClassic(again);
      }
      await site.pass(10);
      joinClassic(site.connect('second')).catch(() => {});
      await site.pass(10_000);
      expect(memberCount(site)).toBe(2);
    }),
);

test.each([
  [['reset'], 2],
  [['beginTest'], 2],
  [['beginTest', 'reset'], 2],
  [['beginTest', 'failure'], 1],
  [['failure', 'beginTest'], 1],
] as const)('if tests are marked, %j between two members leaves %d in the group', (commands, count) =>
  onSite(true, async (site) => {
    await site.controls.beginTest();
    await joinModern(site.connect('old'), 'old');
    for (const command of commands)
      await (command === 'failure' ? site.controls.reset({ afterFailure: true }) : site.controls[command]());
    await joinModern(site.connect('new'), 'new');
    expect(memberCount(site)).toBe(count);
  }),
);

test.each([
  [['reset'], ['reset']],
  [
    ['beginTest', 'reset'],
    ['beginTest', 'reset'],
  ],
  [['beginTest'], ['beginSetup']],
] as const)(
  'a rebalance waits for a slow member that a passing test has started between %j and %j',
  (before, after) =>
    onSite(true, async (site) => {
      for (const command of before) await site.controls[command]();
      await joinClassic(site.connect('slow'));
      for (const command of after) await site.controls[command]();
      await site.pass(10);
      joinClassic(site.connect('second')).catch(() => {});
      await site.pass(13_000);
      expect(memberCount(site)).toBe(2);
    }),
);

test("a failed test's member that is no longer polled costs the next setup 6 s", () =>
  onSite(false, async (site) => {
    await site.controls.beginTest();
    await joinClassic(site.connect('old'));
    await site.controls.beginSetup({ afterFailure: true });
    await site.pass(10);
    expect(await site.outcomeOf(joinClassic(site.connect()).then(() => undefined))).toEqual([6]);
  }));

describe('after a reset that restarts the broker', () => {
  const beat = (client: Cluster, memberId: string) => heartbeat(client, { memberId, memberEpoch: 1 });
  const leave = (client: Cluster, memberId: string) => heartbeat(client, { memberId, memberEpoch: -1 });
  const commit = async (client: Cluster, memberId: string) =>
    (await client.coordinator('g')).send(
      { request: OffsetCommitRequest, response: OffsetCommitResponse, versionMax: 9 },
      { groupId: 'g', memberId, generationIdOrMemberEpoch: 1, topics: [] },
    );
  const join = (site: ControlledSite, clientId: string, memberId = clientId) =>
    joinModern(site.connect(clientId), memberId);

  test.each([beat, commit, leave])('the application stays if it joins on a new connection after %p', (use) =>
    onSite(false, async (site) => {
      await join(site, 'app');
      await site.controls.endSetup();
      await site.controls.reset();
      await use(site.connect('app'), 'app');
      await join(site, 'app', 'again');
      await site.controls.reset({ afterFailure: true });
      await join(site, 'app', 'again');
      await join(site, 'new');
      expect(memberCount(site)).toBe(2);
    }),
  );

  /** Like kafkajs, but with a new connection for each step. All have the same client id. */
  class Wanderer {
    memberId = '';

    constructor(readonly site: ControlledSite) {}

    async join(): Promise<void> {
      const client = this.site.connect('same');
      let response = await sendJoin(client, this.memberId);
      if (response.errorCode === ErrorCode.UNKNOWN_MEMBER_ID) response = await sendJoin(client, '');
      this.memberId = response.memberId;
      await this.#beat(client);
    }

    async recover(): Promise<void> {
      const { errorCode } = await this.#beat(this.site.connect('same'));
      if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.memberId = '';
      if (errorCode !== ErrorCode.NONE) await this.join();
    }

    async #beat(client: Cluster) {
      return (await client.coordinator('g')).send(
        { request: HeartbeatRequest, response: HeartbeatResponse },
        { groupId: 'g', generationId: 1, memberId: this.memberId },
      );
    }
  }

  test('the next reset waits for a member that has been told to join again', () =>
    onSite(false, async (site) => {
      const { memberId } = await sendJoin(site.connect(), '');
      await site.controls.endSetup();
      await site.controls.reset();
      const app = site.connect();
      await sendJoin(app, memberId);
      const resetting = site.outcomeOf(site.controls.reset());
      await site.pass(1_000);
      await joinClassic(app);
      expect(await resetting).toEqual([1]);
    }));

  const membersOf = async (site: ControlledSite) =>
    (await site.once((client) => findGroup(client, 'g')))!.members.map(({ memberId }) => memberId);

  test.each([true, false])(
    'an old member gives way to one with its client id (it returns first: %s)',
    (isFirst) =>
      onSite(false, async (site) => {
        const [old, fresh] = [new Wanderer(site), new Wanderer(site)];
        await site.controls.endSetup();
        await old.join();
        await site.controls.reset();
        if (isFirst) await old.recover();
        await fresh.join();
        await old.recover();
        expect(await membersOf(site)).toEqual([fresh.memberId]);
      }),
  );

  test('an old member that has lost its id and joins during the reset still gives way', () =>
    onSite(false, async (site) => {
      await site.controls.endSetup();
      await joinClassic(site.connect('same'));
      await Promise.all([
        site.controls.reset(),
        site.pass(1_000).then(() => joinClassic(site.connect('same'))),
      ]);
      const fresh = new Wanderer(site);
      await fresh.join();
      expect(await membersOf(site)).toEqual([fresh.memberId]);
    }));

  test.each(['before', 'during', 'after'])(
    "a failed test's member with the client id of the application stays out if that returns %s the test",
    (when) =>
      onSite(false, async (site) => {
        const [app, leaked] = [new Wanderer(site), new Wanderer(site)];
        await app.join();
        await site.controls.endSetup();
        await site.controls.reset();
        if (when === 'before') await app.recover();
        const later = (one: Wanderer) => site.pass(100).then(() => one.recover());
        await Promise.all([leaked.join(), when === 'before' && later(app)]);
        if (when === 'during') await Promise.all([app.recover(), later(leaked)]);
        for (const afterFailure of [true, false]) {
          await site.controls.reset({ afterFailure });
          for (const one of [leaked, app, leaked]) await one.recover();
          expect(await membersOf(site)).toEqual([app.memberId]);
        }
      }),
  );
});
