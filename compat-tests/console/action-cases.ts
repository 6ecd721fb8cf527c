/** An action does all that its name says and no more, and so does the command that the console shows for it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { overrides, startBroker, temporaryFolder } from './browser';
import type { Case } from './case';
import { Link } from './link';
import { paste, shownCommand } from './paste';
import { logIn } from './safety-cases';
import { chooseFile, clientOf, upload } from './write-cases';

const DAY_MS = 86_400_000;
const ALERT = 'dialog [role=alert]';
const KEYS = Array.from({ length: 12 }, (_, at) => `key-${at}`);

const writeCases: readonly Case[] = [
  {
    name: 'action: a reset and its command move the partitions without a commit too',
    async run({ open }) {
      const broker = await startBroker([
        { topic: 't', partitions: 3 },
        ...[0, 1, 2].map((partition) => ({ topic: 't', partition, value: 'v' })),
        ...['g', 'pasted'].map((group) => ({ group, topic: 't', partition: 0, offset: 1 })),
      ]);
      const tab = await open(broker.url);
      await tab.visit('groups/g');
      await tab.click('Reset offsets');
      await tab.counts(tab.rows('Preview'), 3);
      await tab.click('Reset');
      await paste((await shownCommand(tab, 'Reset the offsets')).replace('seek g', 'seek pasted'));
      for (const group of ['g', 'pasted']) {
        const { lag, partitions } = await clientOf(broker).call('group', { group });
        assert.deepEqual([lag, partitions.map(({ offset }) => offset)], [3, [0, 0, 0]]);
      }
    },
  },
  {
    name: 'action: an upload into more partitions keeps the records of a key together',
    async run({ open }) {
      const broker = await startBroker([
        { topic: 'one', partitions: 1 },
        ...['near', 'far'].map((topic) => ({ topic, partitions: 4 })),
      ]);
      const [tab, api] = [await open(broker.url), clientOf(broker)];
      for (const [topic, source] of [
        ['near', 'one'],
        ['far', 'of-another-cluster'],
      ] as const) {
        await upload(
          tab,
          topic,
          KEYS.map((key, offset) => ({ topic: source, partition: 0, offset, key, value: 'old' })),
        );
        if (topic === 'far') {
          await tab.sees('dialog', 'Nothing is written yet', 'names partition 0');
          await tab.inspect('upload-partitions');
          await tab.click('Send');
        }
        await tab.sees(
          '.toast',
          `Wrote 12 records to ${topic}`,
          topic === 'far' ? '--partition-by key' : 'partitioned by key',
        );
        for (const text of KEYS)
          await api.call('produce', { topic, key: { text }, value: { text: 'new' }, headers: [] });
        const { records } = await api.call('records', { topic });
        assert.equal(
          new Set(records.map(({ key, partition }) => `${key!.text} ${partition}`)).size,
          KEYS.length,
        );
      }
    },
  },
  {
    name: 'action: an upload that writes nothing leaves the retention, and one that writes a part names it',
    async run({ open }) {
      const broker = await startBroker([{ topic: 't', partitions: 2, configs: { 'retention.ms': DAY_MS } }]);
      const tab = await open(broker.url);
      for (const [partition, retention, message] of [
        [0, `${DAY_MS}`, /^(?!.*retention\.ms).*Wrote 0 of 2/],
        [1, '-1', /Wrote 1 of 2.*now has retention\.ms=-1/],
      ] as const) {
        await upload(tab, 't', [
          { partition: 0, value: 'old', timestamp: Date.now() - 3 * DAY_MS },
          { partition, value: 'ahead', timestamp: Date.now() + 3 * DAY_MS },
        ]);
        await tab.sees('dialog', 'Nothing is written yet');
        await tab.click('Send');
        await tab.sees(ALERT, message);
        const { configs } = await clientOf(broker).call('topic', { topic: 't' });
        assert.equal(configs!.find(({ name }) => name === 'retention.ms')!.value, retention);
        await tab.discard();
      }
    },
  },
  {
    name: 'action: Send takes neither a file nor a key that the form no longer shows',
    async run({ open }) {
      const broker = await startBroker([{ topic: 't' }]);
      const tab = await open(broker.url);
      await tab.visit('topics/t');
      await tab.click('Produce');
      await tab.click('From a file');
      await chooseFile(tab, [{ value: 'unseen' }]);
      for (const button of ['One record', 'From a file', 'Send']) await tab.click(button);
      await tab.sees(ALERT, 'Choose a file');
      await tab.click('One record');
      for (const key of ['typed', '']) await tab.fill('Key', key);
      await tab.fill('Value', 'v');
      await tab.click('Send');
      await tab.sees('.toast', 'Wrote offset 0');
      assert.equal(
        (await clientOf(broker).call('record', { topic: 't', partition: 0, offset: 0 })).key,
        null,
      );
    },
  },
  {
    name: 'action: an upload reads UTF-16, and recognises a compressed file',
    async run({ open }) {
      const broker = await startBroker([{ topic: 't', partitions: 1 }]);
      const tab = await open(broker.url);
      const send = async (buffer: Buffer): Promise<void> => {
        await tab.click('Produce');
        await tab.click('From a file');
        await tab.page.locator('[type=file]').setInputFiles({ name: 'file', mimeType: 'text/plain', buffer });
        await tab.click('Send');
      };
      const littleEndian = Buffer.from('\ufeff{"value":"Zoë 東京"}\r\n', 'utf16le');
      await tab.visit('topics/t');
      for (const [at, buffer] of [littleEndian, Buffer.from(littleEndian).swap16()].entries()) {
        await send(buffer);
        await tab.counts(tab.rows().filter({ hasText: 'Zoë 東京' }), at + 1);
        await tab.counts(tab.page.locator('dialog[open]'), 0);
      }
      await send(gzipSync('{"value":"v"}'));
      await tab.sees(ALERT, 'Decompress it first');
    },
  },
  {
    name: 'action: an upload is completed without a question if the same file is chosen again',
    async run({ defer, open }) {
      const broker = await startBroker([{ topic: 't', partitions: 1 }]);
      const link = await Link.to(broker.url);
      defer(() => link.close());
      const [tab, file] = [await open(link.url), join(temporaryFolder(), 'records.jsonl')];
      writeFileSync(file, '{"value":"once"}\n');
      await tab.visit('topics/t');
      await tab.click('Produce');
      link.inject('break', 'produce', 1);
      for (const [where, message] of [
        [ALERT, 'may have been written'],
        ['.toast', 'Wrote 1 record to t in all'],
      ] as const) {
        for (const button of ['One record', 'From a file']) await tab.click(button);
        await tab.page.locator('[type=file]').setInputFiles(file);
        await tab.click('Send');
        await tab.sees(where, message);
      }
      assert.equal((await paste(`pyralog consume t -e -b ${broker.address}`)).trim(), 'once');
    },
  },
  {
    name: 'action: where deleted records hide the outcome of an upload, the user chooses what to send',
    async run({ open }) {
      const broker = await startBroker([{ topic: 't', partitions: 2 }]);
      const [tab, api] = [await open(broker.url), clientOf(broker)];
      for (const [choice, message, expected] of [
        ['with the unknown records, which can duplicate them', 'Wrote 2 records to t in all', '0 1'],
        [
          'without the unknown records, which can lose them',
          'Wrote 1 record to t in all, and left out 1',
          '1',
        ],
      ] as const) {
        await api.call('topic/empty', { topic: 't' });
        await tab.page.route('**/api/produce', (route) => route.abort(), { times: 1 });
        await upload(
          tab,
          't',
          [0, 1].map((partition) => ({ partition, value: `${partition}` })),
        );
        await tab.sees(ALERT, 'may have been written');
        await api.call('produce', { topic: 't', partition: 0, key: null, value: null, headers: [] });
        await api.call('topic/empty', { topic: 't' });
        await tab.click('Send');
        await tab.sees(ALERT, 'records have been deleted', 'the outcome of 1 record is unknown');
        await tab.inspect('upload-undecidable');
        await tab.choose('Send next', `The rest ${choice}`);
        await tab.click('Send');
        await shownCommand(tab, message);
        const { records } = await api.call('records', { topic: 't' });
        assert.equal(
          records
            .map(({ value }) => value!.text)
            .sort()
            .join(' '),
          expected,
        );
      }
    },
  },
];

const adminCases: readonly Case[] = [
  {
    name: 'action: an administrator cannot deny themselves the list of ACLs',
    async run({ open }) {
      const broker = await startBroker(
        [],
        overrides(
          'listeners=SASL_PLAINTEXT://127.0.0.1:0',
          'sasl.enabled.mechanisms=PLAIN',
          'listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_root="r" user_ann="a";',
          'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
          'super.users=User:root',
        ),
      );
      const acl = {
        resourceType: 'CLUSTER',
        name: '',
        patternType: 'LITERAL',
        principal: 'User:ann',
        host: '*',
      };
      await (await clientOf(broker).logIn('root', 'r')).call('acl/add', {
        ...acl,
        permission: 'ALLOW',
        operations: ['ALL'],
      });
      const tab = await open(broker.url);
      await tab.visit('access');
      await logIn(tab, 'ann', 'a');
      await tab.click('Add ACL');
      await tab.fill('Principal', 'User:*');
      await tab.page.locator('dialog [name=permission]').selectOption('DENY');
      await tab.page.locator('dialog [name=resourceType]').selectOption('CLUSTER');
      await tab.page.locator('dialog [name=DESCRIBE]').check();
      await tab.click('Add');
      await tab.sees(ALERT, 'User:ann would have no Describe permission on the cluster');
    },
  },
  {
    name: 'action: Add replaces no quota, and a setting is checked before the question about its risk',
    async run({ open }) {
      const broker = await startBroker([{ topic: 't' }]);
      const tab = await open(broker.url);
      await clientOf(broker).call('quota/set', {
        entity: { user: 'u' },
        key: 'producer_byte_rate',
        value: 1000,
      });
      await tab.visit('access/quotas');
      await tab.click('Add quota');
      await tab.fill('Name of the user', 'u');
      await tab.choose('Quota', 'producer_byte_rate');
      await tab.enter('Value', '5');
      await tab.sees(ALERT, 'exists already, with the value 1000');
      await tab.enter('Name of the user', 'other');
      await tab.sees('.toast', 'Set producer_byte_rate');

      await tab.visit('topics/t/settings?q=retention');
      await tab.click('Edit retention.ms');
      await tab.enter('Value', 'abc');
      await tab.sees(ALERT, /^(?!.*for good).*abc/);
      await tab.enter('Value', '7');
      await tab.sees(ALERT, 'Data beyond 7 ms will be deleted');
      await tab.click('Back');
      await tab.discard();

      await tab.visit('topics');
      await tab.click('Create topic');
      await tab.fill('Settings', 'retention.ms=abc');
      await tab.enter('Name', 'brief');
      await tab.sees(ALERT, /^(?!.*for good).*abc/);
      await tab.page.locator('[name=configs]').fill('cleanup.policy=compact,delete\nretention.ms=7');
      await tab.click('Create');
      await tab.sees(ALERT, /^Data beyond 7 ms will be deleted for good\./);
      await tab.click('Continue');
      await tab.sees('.toast', 'Created brief');
    },
  },
];

export const actionCases: readonly Case[] = [...writeCases, ...adminCases];
