import { ResourceType } from '../../../../src/client/admin/configs';
import { createTopic } from '../../../../src/client/admin/topics';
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

test('a topic that a later setup deletes is no longer declared', () =>
  onSite(true, async (site) => {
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

describe('settings that outlive a restart without a marked setup', () => {
  const send = (site: ControlledSite) =>
    site.controls.sendRecord({ topic: 'orders', value: 'a', timestamp: 1 });

  async function consumeWith(site: ControlledSite, key: string, value: string): Promise<void> {
    await site.set({ type: ResourceType.topic, name: 'orders' }, key, value);
    await heartbeat(site.connect());
  }

  test.each([
    ['cleanup.policy', 'compact', 0],
    ['max.message.bytes', '10', 0],
    ['message.timestamp.before.max.ms', '10', 0],
    ['max.message.bytes', '1000', 1],
  ])('reject no record: with %s=%s, %d remain', (key, value, count) =>
    onSite(false, async (site) => {
      await consumeWith(site, key, value);
      await site.controls.reset();
      expect(site.topic('orders')!.configs.get(key)).toBe(value);
      expect([(await send(site)).offset, site.topic('orders')!.configs.size]).toEqual([0, count]);
    }),
  );

  test.each(['declared', 'altered', 'created again'])('do reject records if the topic was %s', (how) =>
    onSite(false, async (site) => {
      await consumeWith(site, 'cleanup.policy', 'compact');
      if (how === 'declared') await site.controls.endSetup();
      await site.controls.reset();
      if (how === 'altered') await limit(site, 'orders', '1000000');
      const topic = { name: 'orders', partitions: 1, replicationFactor: 1 };
      if (how === 'created again')
        await site.once((client) =>
          createTopic(client, { ...topic, configs: [['cleanup.policy', 'compact']] }, false),
        );
      await expect(send(site)).rejects.toThrow(/key/);
    }),
  );
});

test('an explanation leaves out the rejected records of earlier tests', () =>
  onSite(true, async (site) => {
    await site.set({ type: ResourceType.topic, name: 'orders' }, 'cleanup.policy', 'compact');
    await expect(site.controls.sendRecord({ topic: 'orders', value: 'a' })).rejects.toThrow(/key/);
    expect(await site.controls.explain()).toContain('rejected records:');
    await site.controls.reset();
    expect(await site.controls.explain()).not.toContain('rejected records:');
  }));
