/** Schemas, ACLs, users, quotas, settings and mirrors. */
import assert from 'node:assert/strict';
import { Kafka, logLevel } from 'kafkajs';
import { runOk } from '../process';
import { overrides, startBroker } from './browser';
import type { Case } from './case';
import { producerOptions } from './shop';

const record = (...fields: string[]): string =>
  JSON.stringify({ type: 'record', name: 'R', fields: fields.map((name) => ({ name, type: 'int' })) });

export const adminCases: readonly Case[] = [
  {
    name: 'administration: a schema is registered, checked, configured and deleted',
    isSlow: true,
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('schemas');
      await tab.click('Register schema');
      await tab.fill('Subject', 'new-value');
      await tab.page.locator('[name=schema]').fill(record('a'));
      await tab.click('Register');
      await tab.sees('.toast', 'version 1 of new-value', 'pyralog schema add');
      await tab.click('New version');
      await tab.page.locator('[name=schema]').fill(record('a', 'b'));
      await tab.click('Check compatibility');
      await tab.sees('dialog', 'It is not compatible', 'READER_FIELD_MISSING_DEFAULT_VALUE');
      await tab.inspect('schema-check');
      await tab.discard();
      await tab.click('Set compatibility');
      await tab.choose('Level', 'NONE');
      await tab.click('Save');
      await tab.sees('.header', 'NONE');
      await tab.click('New version');
      await tab.page.locator('[name=schema]').fill(record('a', 'b'));
      await tab.click('Register');
      await tab.sees('.diff ins', '"b"');
      await tab.inspect('subject');
      await tab.click('Delete version');
      await tab.click('Delete');
      await tab.sees('.toast', 'Deleted version 2 of new-value');
      await tab.click('Delete subject');
      await tab.fill('Type its name to confirm', 'new-value');
      await tab.click('Delete');
      await tab.sees(tab.rows('Subjects'), 'payments-value');
      await tab.counts(tab.rows('Subjects').filter({ hasText: 'new-value' }), 0);
    },
  },
  {
    name: 'administration: a new user is denied, the console says why, and an ACL and a quota apply',
    isSlow: true,
    async run({ open }) {
      const broker = await startBroker(
        [{ topic: 'orders' }],
        overrides(
          'listeners=SASL_PLAINTEXT://127.0.0.1:0',
          'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256',
          'listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="a";',
          'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
          'super.users=User:admin',
        ),
      );
      const send = async (): Promise<string> => {
        const sasl = { mechanism: 'scram-sha-256', username: 'bob', password: 'hunter22' } as const;
        const kafka = new Kafka({
          brokers: [broker.address],
          sasl,
          logLevel: logLevel.NOTHING,
          retry: { retries: 0 },
        });
        const producer = kafka.producer(producerOptions);
        const sent = producer
          .connect()
          .then(() => producer.send({ topic: 'orders', messages: [{ value: 'x' }] }));
        return sent.then(() => 'sent', String).finally(() => producer.disconnect());
      };
      const tab = await open(broker.url);
      await tab.visit('access/users');
      await tab.fill('User', 'admin');
      await tab.enter('Password', 'a');
      await tab.click('Add user');
      await tab.fill('User', 'bob');
      await tab.fill('Password', 'hunter22');
      await tab.enter('Repeat it', 'hunter22');
      await tab.sees(tab.rows('users'), 'bob SCRAM-SHA-256');
      await tab.inspect('users');
      assert.match(await send(), /authoriz/i);
      await tab.visit('events');
      await tab.page.getByRole('link', { name: 'Why?' }).first().click();
      await tab.sees(
        'main',
        'Denied. No ACL names this resource',
        'pyralog acl add --allow User:bob --topic orders',
      );
      await tab.inspect('denied');

      await tab.visit('access');
      await tab.click('Add ACL');
      await tab.fill('Principal', 'bob');
      await tab.fill('Name', 'ord');
      await tab.choose('Pattern', 'prefixed');
      await tab.page.getByLabel('write', { exact: true }).check();
      await tab.inspect('add-acl');
      await tab.click('Add');
      await tab.sees(tab.rows('ACLs'), 'User:bob allow write topic ord prefix');
      await tab.inspect('acls');
      assert.equal(await send(), 'sent');
      await tab.click('Remove allow User:bob write on prefixed topic ord from *');
      await tab.click('Remove');
      await tab.sees('main', 'No ACLs.');
      assert.match(await send(), /authoriz/i);

      await tab.visit('access/quotas');
      await tab.click('Add quota');
      await tab.fill('Name of the user', 'bob');
      await tab.choose('Quota', 'producer_byte_rate');
      await tab.enter('Value', '1048576');
      await tab.sees(tab.rows('quotas'), 'user "bob" producer_byte_rate 1048576 1.0 MiB/s');
      await tab.inspect('quotas');
      await tab.visit('access/users');
      await tab.click('Remove bob');
      await tab.click('Remove');
      await tab.sees('main', 'No users.');
      assert.match(await send(), /SASL/);
      await tab.visit('settings?q=jaas');
      await tab.sees('main', 'hidden');
      assert.doesNotMatch(await tab.page.content(), /user_admin/);
    },
  },
  {
    name: 'administration: a setting is changed and reset, and a mirror is shown',
    isSlow: true,
    async run({ open, shop }) {
      const [{ broker: source }, broker] = [await shop(), await startBroker([])];
      const tab = await open(broker.url);
      await tab.visit('settings?q=log.retention');
      await tab.click('Edit log.retention.ms');
      await tab.enter('Value', '2d');
      await tab.click('Continue');
      await tab.sees(tab.rows('Configured'), 'log.retention.ms 172800000 2 d all brokers');
      await tab.inspect('settings');
      await tab.click('Edit log.retention.ms');
      await tab.click('Remove the value for all brokers');
      await tab.click('Continue');
      await tab.sees(tab.rows('Defaults'), 'log.retention.ms');
      const mirror = ['mirror', 'start', 'old', '--source', source.address, '--topics', 'inventory'];
      await runOk(process.execPath, ['dist/pyralog.js', ...mirror, '-b', broker.address]);
      await tab.visit('mirrors');
      await tab.counts(tab.rows('Partitions of old').filter({ hasText: /^inventory\d\D+0$/ }), 3);
      await tab.inspect('mirrors');
    },
  },
];
