/** What a user with few permissions is shown and offered. bob is a super user. */
import { Kafka, logLevel } from 'kafkajs';
import { commitOffsets } from '../../../../../src/client/admin/groups';
import { Cluster, parseBootstrap } from '../../../../../src/client/cluster';
import { Broker } from '../../../../../src/embedded';
import type { Calls } from '../../../../../src/services/console/server/api';
import { alice, authorizerSettings, bob, ruleOf } from '../../../../support/acls';
import { ConsoleClient } from '../../../../support/console-client';

let broker: Broker;
let root: ConsoleClient;
let user: ConsoleClient;

const logIn = (login: typeof bob) => new ConsoleClient(broker.adminPort!).logIn(login.user, login.password);

async function asAdmin(use: (admin: ReturnType<Kafka['admin']>) => Promise<unknown>): Promise<void> {
  const admin = new Kafka({
    brokers: [`127.0.0.1:${broker.listeners[0]!.port}`],
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 10, retries: 20 },
    sasl: { mechanism: 'plain', username: bob.user, password: bob.password },
  }).admin();
  await admin.connect();
  await use(admin).finally(() => admin.disconnect());
}

function allow(...rules: string[]): Promise<void> {
  const acl = rules.map((rule) => ruleOf(`allow alice ${rule}`));
  return asAdmin((admin) => admin.createAcls({ acl }));
}

beforeAll(async () => {
  broker = await Broker.start({
    adminPort: 0,
    config: {
      ...authorizerSettings,
      listeners: 'SASL_PLAINTEXT://127.0.0.1:0,PLAINTEXT://127.0.0.1:0',
      'super.users': 'User:bob;User:ANONYMOUS',
      'offsets.topic.num.partitions': '1',
    },
  });
  [root, user] = [await logIn(bob), await logIn(alice)];
  for (const topic of ['readable', 'described', 'hidden', 'granted']) {
    await root.call('topic/create', { topic, partitions: 1 });
    await root.call('produce', { topic, lines: '{"key":"k","value":"x"}\n'.repeat(2) });
  }
  await allow('read topic readable', 'describe topic described', 'describe group watched', 'read group own');
  for (const [groupId, topics] of [
    ['watched', ['described', 'hidden']],
    ['own', ['described', 'readable']],
  ] as const) {
    const offsets = topics.map((topic) => ({ topic, partition: 0, offset: 1 }));
    const bootstrap = parseBootstrap(`127.0.0.1:${broker.listeners[1]!.port}`)!;
    const cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 30_000 });
    await commitOffsets(cluster, groupId, offsets).finally(() => cluster.close());
  }
});

afterAll(() => broker.stop());

test('a cursor opens no other topic, and does not tell whether it exists', async () => {
  for (const other of ['hidden', 'absent']) {
    const cursor = JSON.stringify([1, [[other, 0, 0, 1]]]);
    const request = { topic: 'readable', partition: 0, offset: 0, cursor };
    for (const name of ['records', 'tail', 'history']) {
      const { status, text } = await user.send(`/console/api/${name}`, request);
      expect([name, status, JSON.parse(text).error.message]).toEqual([
        name,
        403,
        `User:alice has no Read permission on topic ${other}`,
      ]);
    }
    await expect(user.stream('rows', { topic: other, key: '1' })).rejects.toThrow('forbidden');
    await expect(user.call('outline', { topic: other })).rejects.toThrow('forbidden');
  }
});

test('lag in time needs Read on the topic, and hidden topics add nothing to the lag or its trend', async () => {
  const group = 'watched';
  expect(await root.call('group', { group })).toMatchObject({
    lag: 2,
    lagMs: expect.any(Number),
    trend: [{ lag: 2 }],
  });
  expect(await user.call('group', { group })).toMatchObject({
    lag: 1,
    lagMs: null,
    trend: [{ lag: 1 }],
    partitions: [{ topic: 'described', nextOffset: null }],
  });
  expect((await user.call('groups', {})).groups).toContainEqual(
    expect.objectContaining({ group, topics: ['described'], lag: 1, lagMs: null }),
  );
});

test('a live view sends nothing after its login has ended', async () => {
  const tab = await logIn(alice);
  let ending: Promise<unknown> | undefined;
  const endLogin = (): boolean => {
    ending ??= tab
      .call('logout', {})
      .then(() => root.call('produce', { topic: 'readable', lines: '{"value":"late"}' }));
    return false;
  };
  const { text } = await tab.send('/console/api/tail', { topic: 'readable' }, {}, endLogin);
  await ending;
  expect(JSON.parse(text).error.code).toBe('login-required');
});

test('a reset moves no offset unless the user may read the group and all its topics', async () => {
  const denials = { watched: 'group watched', own: 'topic described' };
  for (const [group, resource] of Object.entries(denials)) {
    const message = `User:alice has no Read permission on ${resource}`;
    expect((await user.call('group/reset', { group, to: 'start', execute: false })).obstacle).toBe(message);
    await expect(user.call('group/reset', { group, to: 'start', execute: true })).rejects.toThrow(
      `forbidden: ${message}`,
    );
    expect((await root.call('group', { group })).partitions).toMatchObject([{ offset: 1 }, { offset: 1 }]);
  }
  expect((await root.call('events', { kinds: ['access-denied'], limit: 1 })).events).toMatchObject([
    { principal: 'User:alice', message: expect.stringContaining('described') },
  ]);
  expect((await user.call('group', { group: 'watched' })).denials.reset).toContain('no Read permission');
  expect((await user.call('group', { group: 'own' })).denials).toEqual({
    reset: null,
    delete: 'User:alice has no Delete permission on group own',
  });
});

test('an action is offered exactly if the broker accepts it', async () => {
  const topic = 'granted';
  const offered = async () => ({
    ...(await user.call('outline', { topic })).denials,
    create: (await user.call('topics', {})).creationDenial,
  });
  type Step = [keyof Awaited<ReturnType<typeof offered>>, string, keyof Calls | 'download', object];
  const steps: Step[] = [
    ['download', 'read topic granted', 'download', {}],
    ['produce', 'write topic granted', 'produce', { lines: '{"value":"x"}' }],
    ['addPartitions', 'alter topic granted', 'topic/alter', { partitions: 2 }],
    ['configure', 'alterConfigs topic granted', 'topic/alter', { configs: { 'retention.ms': '-1' } }],
    ['create', 'create topic new-*', 'topic/create', { topic: 'new-1' }],
    ['empty', 'delete topic granted', 'topic/empty', {}],
  ];
  await allow('describe topic granted');
  expect((await offered()).delete).toBe('User:alice has no Delete permission on topic granted');
  for (const [action, rule, route, request] of steps) {
    const state = async () => [
      action,
      (await offered())[action] === null,
      (await user.send(`/console/api/${route}`, { topic, ...request })).status,
    ];
    expect(await state()).toEqual([action, false, 403]);
    await allow(rule);
    expect(await state()).toEqual([action, true, 200]);
  }
  expect((await offered()).delete).toBeNull();
  const resendDenial = async (name: string) =>
    (await user.call('record', { topic: name, partition: 0, offset: 0 })).resendDenial;
  expect(await resendDenial('readable')).toBe('User:alice has no Write permission on topic readable');
  await user.call('topic/delete', { topic });
});
