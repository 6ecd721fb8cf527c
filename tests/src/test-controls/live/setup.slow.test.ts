import { ResourceType } from '../../../../src/client/admin/configs';
import { createTopic } from '../../../../src/client/admin/topics';
import type { Cluster } from '../../../../src/client/cluster';
import { type ControlledSite, heartbeat, onSite, produce } from './controlled-site';

const KEY = 'retention.bytes';
const limit = (site: ControlledSite, name: string, value: string) =>
  site.set({ type: ResourceType.topic, name }, KEY, value);

async function create(site: ControlledSite, name: string): Promise<void> {
  await site.create(name, 3);
  await limit(site, name, '1000000');
}

function shapeOf(site: ControlledSite, name: string): string {
  const topic = site.topic(name);
  if (topic === undefined) return 'gone';
  return `${topic.partitions.length} ${topic.configs.get(KEY) ?? 'default'}${site.operations.isEmpty(topic) ? '' : ' with records'}`;
}

const AS_CREATED = '3 1000000';
const PRICED = { name: 'priced', partitions: 3, replicationFactor: 1, configs: [[KEY, '1000000']] } as const;

test('a declared topic returns after each pair of things that a test can do to it', () =>
  onSite(true, async (site) => {
    const remove = () => site.operations.deleteTopics([site.topic('priced')!]);
    const changes = [
      () => site.once((client) => produce(client, 'priced')),
      () => limit(site, 'priced', '2000000'),
      () => site.grow('priced', site.topic('priced')!.partitions.length + 1),
      () => remove().then(() => site.create('priced')),
    ];
    await create(site, 'priced');
    await site.controls.endSetup();
    await site.controls.reset();
    for (const first of changes)
      for (const second of [...changes, remove]) {
        await first();
        await second();
        expect([await site.controls.reset(), shapeOf(site, 'priced')]).toEqual([undefined, AS_CREATED]);
      }
    await site.create('priced', 1);
    await produce(site.connect(), 'priced');
    await site.controls.reset();
    expect(shapeOf(site, 'priced')).toBe(AS_CREATED);
  }));

test.each([
  [true, true, [AS_CREATED, AS_CREATED, AS_CREATED]],
  [true, false, [AS_CREATED, 'gone', AS_CREATED]],
  [false, true, ['gone', 'gone', AS_CREATED]],
  [false, false, ['gone', 'gone', AS_CREATED]],
])(
  'with live clients %s and a marked setup %s, an idle, a written and a consumed topic become %j',
  (isLive, isMarked, shapes) =>
    onSite(isLive, async (site) => {
      const names = ['idle', 'written', 'consumed'];
      for (const name of names) await create(site, name);
      await site.once((client) => produce(client, 'written'));
      await heartbeat(site.connect(), { topics: ['consumed'] });
      if (isMarked) await site.controls.endSetup();
      for (let round = 0; round < 2; round++) {
        await site.controls.reset();
        expect(names.map((name) => shapeOf(site, name))).toEqual(shapes);
      }
    }),
);

test.each([true, false])(
  "a test's topics pass nothing on, unlike those of a later setup (live clients: %s)",
  (isLive) =>
    onSite(isLive, async (site) => {
      const names = ['idle', 'consumed', 'g-store-changelog', 'later'];
      await site.controls.reset();
      for (const name of names.slice(0, 3)) await create(site, name);
      await site.controls.beginSetup();
      await create(site, 'later');
      await site.controls.beginSetup();
      await heartbeat(site.connect(), { topics: ['consumed', 'later'] });
      expect((await site.controls.reset())!.warnings).toContainEqual(
        expect.stringMatching(/^Topic consumed .*without its settings \(retention.bytes\)/),
      );
      expect(names.map((name) => shapeOf(site, name))).toEqual(['gone', '3 default', AS_CREATED, AS_CREATED]);
      await site.create('consumed', 1);
      expect(shapeOf(site, 'consumed')).toBe('1 default');
    }),
);

test.each<[string, (client: Cluster) => Promise<unknown>]>([
  ['created', (client) => createTopic(client, PRICED, false).catch(() => {})],
  ['looked up', (client) => client.describe(['priced'])],
  ['read', (client) => heartbeat(client, { topics: ['priced'] })],
])('without marks, a topic outlives resets only while a client that has %s it is connected', (_name, use) =>
  onSite(true, async (site) => {
    await create(site, 'priced');
    const [app, other] = [site.connect(), site.connect()];
    await Promise.all([use(app), other.describe(['orders'])]);
    for (let round = 0; round < 2; round++) await site.controls.reset();
    expect(shapeOf(site, 'priced')).toBe(AS_CREATED);
    await app.close();
    await site.pass(10);
    await site.controls.reset();
    expect(shapeOf(site, 'priced')).toBe('gone');
  }),
);

test('without marks, a running consumer keeps the topics that are older than it', () =>
  onSite(true, async (site) => {
    const shapes = () => ['older', 'newer'].map((name) => shapeOf(site, name));
    const app = site.connect();
    await create(site, 'older');
    await heartbeat(app);
    await create(site, 'newer');
    for (let round = 0; round < 2; round++) await site.controls.reset();
    expect(shapes()).toEqual([AS_CREATED, 'gone']);
    await app.close();
    await site.pass(10);
    await site.controls.reset();
    expect(shapes()).toEqual(['gone', 'gone']);
  }));

describe('a setup that is released', () => {
  async function runBlock(site: ControlledSite, name: string, setUp: () => Promise<unknown>): Promise<void> {
    await site.controls.beginSetup({ name });
    await setUp();
    await site.controls.beginTest();
    await site.controls.reset();
  }

  test('leaves the topics as the other setups have declared them', () =>
    onSite(true, async (site) => {
      const shapes = () => ['outer', 'inner'].map((name) => shapeOf(site, name));
      await site.controls.beginSetup({ name: 'session' });
      await create(site, 'outer');
      await runBlock(site, 'module', () => create(site, 'inner').then(() => limit(site, 'outer', '2000000')));
      expect(shapes()).toEqual(['3 2000000', AS_CREATED]);
      await site.controls.releaseSetup('module');
      await site.controls.reset();
      expect(shapes()).toEqual([AS_CREATED, 'gone']);
    }));

  test('keeps its topics while a consumer that it has started is running', () =>
    onSite(true, async (site) => {
      const app = site.connect('app');
      await runBlock(site, 'first', () => create(site, 'priced').then(() => heartbeat(app)));
      await site.controls.releaseSetup('first');
      await runBlock(site, 'second', () => heartbeat(site.connect('other'), { groupId: 'other' }));
      expect(shapeOf(site, 'priced')).toBe(AS_CREATED);
      await app.close();
      await site.pass(10);
      await site.controls.reset();
      expect(shapeOf(site, 'priced')).toBe('gone');
    }));

  test.each(['nothing', 'a restart'])(
    'keeps its topics while any of its clients is connected, after %s',
    (event) =>
      onSite(true, async (site) => {
        const app = site.connect('app');
        await runBlock(site, 'first', () => create(site, 'priced').then(() => app.describe([])));
        if (event === 'a restart') await site.controls.stopNode(1).then(() => site.controls.startNode(1));
        await app.describe([]);
        await site.controls.releaseSetup('first');
        await runBlock(site, 'second', async () => {});
        expect(shapeOf(site, 'priced')).toBe(AS_CREATED);
        await app.close();
        await site.pass(10);
        await site.controls.reset();
        expect(shapeOf(site, 'priced')).toBe('gone');
      }),
  );

  test('does not keep its topics for an earlier client, even on a new connection', () =>
    onSite(true, async (site) => {
      await site.connect('admin').describe([]);
      await runBlock(site, 'first', () => createTopic(site.connect('admin'), PRICED, false));
      await site.controls.releaseSetup('first');
      await runBlock(site, 'second', async () => {});
      expect(shapeOf(site, 'priced')).toBe('gone');
    }));

  test('passes a topic that it still keeps to the next setup that looks for it', () =>
    onSite(true, async (site) => {
      const app = site.connect('app');
      await runBlock(site, 'first', () => create(site, 'priced').then(() => app.describe([])));
      await site.controls.releaseSetup('first');
      await runBlock(site, 'second', () =>
        app.close().then(() => site.once((client) => client.describe(null))),
      );
      expect(shapeOf(site, 'priced')).toBe(AS_CREATED);
    }));

  test.each<[object[], number[]]>([
    [[{ disk: 'failing' }], [1]],
    [[{ disk: 'full' }], [1]],
    [[{ disk: 'slow', delay: '10s' }], [1]],
    [[{ disk: 'failing' }], [1, 2, 3]],
    ...[1, 2, 3].map((node): [object[], number[]] => [
      [1, 2, 3].filter((other) => other !== node).map((other) => ({ link: [node, other], silence: true })),
      [1, 2, 3],
    ]),
  ])('loses its topics at the next setup despite %j on the nodes %j', (rules, nodeIds) =>
    onSite(
      true,
      async (site) => {
        await runBlock(site, 'first', () => create(site, 'priced'));
        for (const rule of rules) site.controls.fault(rule);
        await site.pass(3_000);
        await site.controls.releaseSetup('first');
        const [seconds] = await site.outcomeOf(
          site.controls.beginSetup({ name: 'second' }).then(() => undefined),
        );
        expect([shapeOf(site, 'priced'), site.controls.faults().length]).toEqual(['gone', rules.length]);
        expect(seconds).toBeLessThan(5);
        await site.controls.beginTest();
        expect(await site.controls.reset()).toBeUndefined();
      },
      nodeIds,
    ),
  );

  test('declares nothing if it was still open', () =>
    onSite(true, async (site) => {
      await site.controls.beginSetup({ name: 'module' });
      await create(site, 'priced');
      await site.controls.releaseSetup('module');
      await site.controls.reset();
      expect(shapeOf(site, 'priced')).toBe('gone');
    }));

  test.each(['before', 'after'])('does not take the topic of a setup that has asked for it %s that', (when) =>
    onSite(true, async (site) => {
      const createIfMissing = async () => site.topic('priced') ?? create(site, 'priced');
      const createAgain = () => site.once((client) => createTopic(client, PRICED, false));
      await runBlock(site, 'first', createIfMissing);
      if (when === 'before') await runBlock(site, 'second', createAgain);
      await site.controls.releaseSetup('first');
      if (when === 'after') await runBlock(site, 'second', createIfMissing);
      await site.controls.reset();
      expect(shapeOf(site, 'priced')).toBe(AS_CREATED);
    }),
  );
});

describe.each([true, false])('a warning names end-setup unless a setup is marked (%s)', (isMarked) => {
  async function expectWarning(site: ControlledSite, start: string): Promise<void> {
    await site.controls.reset();
    const lines = site.lines.filter((line) => line.includes('call end-setup'));
    expect(lines.filter((line) => line.includes(start))).toHaveLength(isMarked ? 0 : 1);
  }

  test('for the topic of a client that has closed', () =>
    onSite(true, async (site) => {
      if (isMarked) await site.controls.endSetup();
      await site.controls.reset();
      await expectWarning(site, 'reset deleted topics from before the first reset (orders)');
    }));

  test('for a consumer from before the reset that shares its group with a new one', () =>
    onSite(true, async (site) => {
      if (isMarked) await site.controls.endSetup();
      await heartbeat(site.connect('old'));
      await site.controls.reset();
      for (const memberId of ['new', 'newer']) await heartbeat(site.connect(memberId), { memberId });
      await expectWarning(site, 'has run since before the last reset');
    }));
});

test('a topic that a later setup deletes is no longer declared', () =>
  onSite(true, async (site) => {
    await site.controls.endSetup();
    await site.controls.reset();
    await site.controls.beginSetup();
    await site.operations.deleteTopics([site.topic('orders')!]);
    await site.controls.reset();
    expect(shapeOf(site, 'orders')).toBe('gone');
  }));

test.each(['reset', 'restore'] as const)(
  'if no setup is marked, an application that starts after a reset keeps its settings through a %s',
  (command) =>
    onSite(true, async (site) => {
      await site.controls.reset();
      await site.controls.snapshot('before');
      const topic = { name: 'priced', partitions: 3, replicationFactor: 1 };
      await site.once((client) => createTopic(client, { ...topic, configs: [[KEY, '1000000']] }, false));
      await heartbeat(site.connect(), { topics: ['priced'] });
      await limit(site, 'priced', '2000000');
      const result = await (command === 'reset' ? site.controls.reset() : site.controls.restore('before'));
      expect(shapeOf(site, 'priced')).toBe(AS_CREATED);
      expect(JSON.stringify(result ?? {})).not.toContain('without its settings');
    }),
);

test.each([true, false])(
  'if tests are marked, only the topics of a failed one lose their settings (live clients: %s)',
  (isLive) =>
    onSite(isLive, async (site) => {
      await site.controls.beginTest();
      const topic = { name: 'priced', partitions: 3, replicationFactor: 1 };
      await site.once((client) => createTopic(client, { ...topic, configs: [[KEY, '1000000']] }, false));
      await heartbeat(site.connect(), { topics: ['priced'] });
      await site.controls.reset();
      expect(shapeOf(site, 'priced')).toBe(AS_CREATED);
      await site.controls.beginTest();
      await create(site, 'leaked');
      await heartbeat(site.connect('other'), { groupId: 'other', topics: ['leaked'] });
      await site.controls.reset({ afterFailure: true });
      expect([shapeOf(site, 'priced'), shapeOf(site, 'leaked')]).toEqual([AS_CREATED, '3 default']);
    }),
);

describe.each([
  ['cleanup.policy', 'compact'],
  ['max.message.bytes', '10'],
  ['message.timestamp.before.max.ms', '10'],
])('after a restart without a marked setup, a topic in use with %s=%s', (key, value) => {
  const send = (site: ControlledSite) =>
    site.controls.sendRecord({ topic: 'orders', value: 'a', timestamp: 1 });

  async function consume(site: ControlledSite): Promise<void> {
    await site.set({ type: ResourceType.topic, name: 'orders' }, key, value);
    await heartbeat(site.connect());
  }

  test('rejects records in every test if it existed at the first reset', () =>
    onSite(false, async (site) => {
      await consume(site);
      for (let round = 0; round < 2; round++) {
        await site.controls.reset();
        await expect(send(site)).rejects.toThrow(/INVALID_|TOO_LARGE/);
      }
    }));

  test.each(['left alone', 'declared', 'altered', 'created again'])(
    'rejects records if it is newer, and was %s',
    (how) =>
      onSite(false, async (site) => {
        await site.controls.reset();
        if (how === 'declared') await site.controls.beginSetup();
        await site.create('orders');
        await consume(site);
        await site.controls.reset();
        if (how === 'altered') await limit(site, 'orders', '1000000');
        const topic = {
          name: 'orders',
          partitions: 1,
          replicationFactor: 1,
          configs: [[key, value]],
        } as const;
        if (how === 'created again') await site.once((client) => createTopic(client, topic, false));
        await expect(send(site)).rejects.toThrow(/INVALID_|TOO_LARGE/);
      }),
  );
});

test('an application that starts after the first reset keeps the settings of its topic', () =>
  onSite(false, async (site) => {
    await site.controls.reset();
    await create(site, 'priced');
    await heartbeat(site.connect(), { topics: ['priced'] });
    for (let round = 0; round < 2; round++) {
      await site.controls.reset();
      await site.controls.sendRecord({ topic: 'priced', value: 'a' });
      expect(shapeOf(site, 'priced')).toBe(`${AS_CREATED} with records`);
    }
  }));

test('an explanation leaves out the rejected records of earlier tests', () =>
  onSite(true, async (site) => {
    await site.set({ type: ResourceType.topic, name: 'orders' }, 'cleanup.policy', 'compact');
    await expect(site.controls.sendRecord({ topic: 'orders', value: 'a' })).rejects.toThrow(/key/);
    expect(await site.controls.explain()).toContain('rejected records:');
    await site.controls.reset();
    expect(await site.controls.explain()).not.toContain('rejected records:');
  }));
