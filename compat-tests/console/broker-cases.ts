/** Cases that need a broker of their own. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Kafka, logLevel } from 'kafkajs';
import { ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse } from '../../protocol';
import { commitOffsets } from '../../src/client/admin/groups';
import { reassign } from '../../src/client/admin/membership';
import { createTopics } from '../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { ConsoleClient } from '../../tests/support/console-client';
import { Fleet } from '../../tests/support/fleet';
import { freePort } from '../../tests/support/ports';
import { overrides, startBroker, temporaryFolder } from './browser';
import type { Case } from './case';
import { producerOptions } from './shop';

export const brokerCases: readonly Case[] = [
  {
    name: 'login: a user without permissions sees no record and changes nothing',
    async run({ open }) {
      const broker = await startBroker(
        [{ topic: 'private', value: 'top-secret' }],
        overrides(
          'listeners=SASL_PLAINTEXT://127.0.0.1:0',
          'sasl.enabled.mechanisms=PLAIN',
          'listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="a" user_bob="b";',
          'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
          'super.users=User:admin',
        ),
      );
      const tab = await open(broker.url);
      const logIn = async (user: string, password: string): Promise<void> => {
        await tab.fill('User', user);
        await tab.enter('Password', password);
      };
      await tab.visit('topics/private');
      await logIn('bob', 'wrong');
      await tab.page.getByRole('alert').waitFor();
      await tab.audit();
      await logIn('admin', 'a');
      await tab.sees(tab.rows(), 'top-secret');
      await tab.click('Log out');
      await tab.page.getByLabel('Password').waitFor();
      await logIn('bob', 'b');
      await tab.sees('.failed', 'No permission');
      for (const [path, text] of [
        ['topics/private?record=private:0:0', 'No permission'],
        ['search?q=secret', 'No record matches'],
        ['clients', 'No permission'],
        ['topics', 'No topics that you may see'],
      ] as const) {
        await tab.visit(path);
        await tab.sees('main', text);
        assert.doesNotMatch(await tab.page.content(), /top-secret/);
      }
      const isDenied = async (name: string, reason: string): Promise<void> => {
        await tab.page.getByRole('button', { name, exact: true, disabled: true }).press('Enter');
        await tab.sees('.toast', `User:bob has no ${reason}`);
        await tab.counts(tab.page.locator('dialog'), 0);
      };
      await isDenied('Create topic', 'Create permission');
      const acl = 'acl add --allow bob --operation read --topic private --sasl admin --sasl-mechanism PLAIN';
      execFileSync(process.execPath, ['dist/pyralog.js', ...acl.split(' '), '-b', broker.address], {
        env: { ...process.env, PYRALOG_PASSWORD: 'a' },
      });
      await tab.visit('topics/private?record=private:0:0');
      await isDenied('Produce', 'Write permission on topic private');
      await isDenied('Edit and resend', 'Write permission on topic private');
      await tab.visit('topics/private/partitions');
      await isDenied('Add partitions', 'Alter permission');
      await tab.visit('topics/private/settings');
      for (const name of ['Empty topic', 'Delete topic']) await isDenied(name, 'Delete permission');
      await tab.audit();
      await broker.process.stop();
    },
  },
  {
    name: 'restart: an empty broker shows how to connect, and the page recovers, here as read-only',
    isSlow: true,
    async run({ open }) {
      const [folder, port] = [temporaryFolder(), await freePort()];
      const first = await startBroker([], ['--admin-port', `${port}`], folder);
      const tab = await open(first.url);
      await tab.visit('');
      await tab.sees('.empty', 'No topics yet', `:${first.process.port}`);
      const send = (address: string, input: string) =>
        execFileSync(process.execPath, ['dist/pyralog.js', 'produce', 'lasting', '-b', address], { input });
      send(first.address, 'before');
      await tab.rows('Topics').click();
      await tab.sees(tab.rows(), 'before');
      await first.process.kill();
      await tab.sees('main', 'Reconnecting', 'before');
      const second = await startBroker(
        [],
        ['--admin-port', `${port}`, ...overrides('console.mode=read-only')],
        folder,
      );
      await tab.sees('.sidebar', 'read-only');
      send(second.address, 'after');
      await tab.sees(tab.rows(), /after.*before/);
      await tab.counts(tab.page.locator('.notice, button:text("Produce")'), 0);
      await second.process.stop();
    },
  },
  {
    name: 'tests: moved time and faults show a banner everywhere, and a snapshot is restored',
    isSlow: true,
    async run({ open }) {
      const broker = await startBroker([{ topic: 'kept', value: 'saved' }], ['--test-controls']);
      const tab = await open(broker.url);
      await tab.visit('tests');
      await tab.sees('main', 'A snapshot saves all data');
      await tab.click('Save snapshot');
      await tab.enter('Name', 'one');
      await tab.sees(tab.rows('Snapshots'), 'one');
      await tab.visit('topics/kept');
      await tab.click('Produce');
      await tab.fill('Value', 'later');
      await tab.click('Send');
      await tab.sees('.toast', 'Wrote offset');
      await tab.sees(tab.rows(), /later.*saved/);
      await tab.visit('tests');
      await tab.click('+1h');
      await tab.click('Advance');
      await tab.sees('.toast', 'pyralog test advance 1h');
      await tab.click('Inject fault');
      await tab.enter('APIs', 'Produce');
      await tab.sees(tab.rows('Faults'), 'NOT_LEADER_OR_FOLLOWER');
      await tab.visit('groups');
      await tab.sees('main > .notice', /the clock is (1 h|59 min).* ahead, 1 fault is active/);
      await tab.visit('tests');
      await tab.click('Remove fault 1');
      await tab.click('Restore one');
      await tab.click('Restore');
      await tab.sees('.toast', 'Restored one');
      await tab.counts(tab.page.locator('main > .notice'), 0);
      await tab.visit('topics/kept');
      await tab.sees(tab.rows(), 'saved');
      await tab.counts(tab.rows(), 1);
      await broker.process.stop();
    },
  },
  {
    name: 'cluster: one page shows the records and clients of three brokers, one that is down, and a move',
    isSlow: true,
    async run({ defer, open }) {
      const settings = { 'num.partitions': '3', 'default.replication.factor': '3' };
      const fleet = await Fleet.create({
        size: 3,
        folder: temporaryFolder(),
        overrides: settings,
        isDirect: true,
      });
      defer(() => fleet.end());
      const [first, , last] = fleet.nodeIds as [number, number, number];
      await fleet.start(fleet.nodeIds);
      await fleet.serving();
      const kafka = new Kafka({
        clientId: 'spread',
        brokers: [fleet.address(first)],
        logLevel: logLevel.NOTHING,
      });
      const producer = kafka.producer(producerOptions);
      await producer.connect();
      const messages = [0, 1, 2].map((partition) => ({ partition, value: `from-${partition}` }));
      await producer.send({ topic: 'wide', messages });
      // KafkaJS connects only to its gateway, so another client of that name reaches the other brokers.
      const cluster = new Cluster({
        bootstrap: parseBootstrap(fleet.address(first))!,
        clientId: 'spread',
        timeoutMs: 30_000,
      });
      await cluster.describe([]);
      for (const nodeId of fleet.nodeIds) await cluster.broker(nodeId);
      const tab = await open(`http://localhost:${await fleet.adminPort(first)}/`);
      await tab.visit('topics/wide');
      await tab.sees(tab.rows(), 'from-0', 'from-1', 'from-2');
      await tab.visit('clients?q=spread');
      await tab.rows('Clients').click();
      await tab.sees('.panel', /to broker \d, \d, \d/);
      await producer.disconnect();
      await tab.visit('overview');
      await tab.sees('.figures', '3 of 3');
      const admin = kafka.admin();
      await admin.connect();
      await admin.createTopics({
        topics: [{ topic: 'moving', replicaAssignment: [{ partition: 0, replicas: [first] }] }],
      });
      await admin.disconnect();
      await fleet.stop([last]);
      await tab.sees(tab.rows('Brokers'), `${last} down`);
      await tab.visit('topics/wide/partitions');
      await tab.sees(tab.rows('Partitions'), `${last} out of sync`);
      // A move to the broker that is down cannot finish.
      await reassign(cluster, 'moving', 0, [last]);
      await cluster.close();
      await tab.visit('overview');
      await tab.sees(tab.rows('Moves'), new RegExp(`^moving 0 .* ${last} ${first}$`));
    },
  },
  {
    name: 'events: the filters find a warning behind a thousand newer events',
    isSlow: true,
    async run({ open }) {
      const broker = await startBroker([{ topic: 'small', configs: { 'max.message.bytes': 100 } }]);
      const producer = broker.client('verbose').producer(producerOptions);
      await producer.connect();
      await assert.rejects(producer.send({ topic: 'small', messages: [{ value: 'x'.repeat(200) }] }));
      await producer.disconnect();
      const cluster = new Cluster({
        bootstrap: parseBootstrap(broker.address)!,
        clientId: 'many',
        timeoutMs: 30_000,
      });
      const connection = await cluster.coordinator('group-0');
      // Each member adds events of several kinds.
      for (let at = 0; at < 500; at++)
        await connection.send(
          { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
          {
            groupId: `group-${at}`,
            memberId: 'member',
            memberEpoch: 0,
            subscribedTopicNames: ['small'],
            rebalanceTimeoutMs: 60_000,
            topicPartitions: [],
          },
        );
      await cluster.close();
      const api = new ConsoleClient(await broker.process.adminPort());
      const { events } = await api.call('events', { limit: 1000 });
      assert.ok(events.every(({ kind }) => kind !== 'records-rejected'));
      for (const filter of ['problems=1', 'q=VERBOSE%20small']) {
        const tab = await open(broker.url);
        await tab.visit(`events?${filter}`);
        await tab.sees('.timeline', 'Records rejected');
        await tab.counts(tab.page.locator('.timeline').getByText('Member joined'), 0);
      }
      await broker.process.kill();
    },
  },
  {
    name: 'lists: 10,000 topics and groups render only the visible rows, and can be filtered and sorted',
    isSlow: true,
    async run({ open }) {
      const broker = await startBroker([]);
      const cluster = new Cluster({
        bootstrap: parseBootstrap(broker.address)!,
        clientId: 'many',
        timeoutMs: 120_000,
      });
      for (let first = 0; first < 10_000; first += 1000) {
        const numbers = Array.from({ length: 1000 }, (_, at) => first + at);
        await createTopics(
          cluster,
          numbers.map((at) => ({ name: `topic-${at}`, partitions: 1, replicationFactor: 1, configs: [] })),
        );
        const offsets = [{ topic: 'topic-0', partition: 0, offset: 0 }];
        await Promise.all(numbers.map((at) => commitOffsets(cluster, `group-${at}`, offsets)));
      }
      await cluster.close();
      const tab = await open(broker.url);
      for (const [noun, column] of [
        ['topic', 'Topic'],
        ['group', 'Group'],
      ] as const) {
        const rows = tab.rows(`${column}s`);
        await tab.visit(`${noun}s`);
        await tab.sees('.status', `10,000 ${noun}s`);
        await tab.page.keyboard.press('End');
        await tab.sees('tr:focus-within', `${noun}-9999`);
        assert.ok((await rows.count()) < 50);
        await tab.page.getByRole('searchbox').fill('-432');
        await tab.counts(rows, 11);
        await tab.click(column);
        await tab.sees(rows.first(), `${noun}-4329`);
      }
      await broker.process.kill();
    },
  },
];
