/** What the page shows of long, wrapped and binary records, and what it says when it knows only a part. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Kafka, logLevel } from 'kafkajs';
import { Fleet } from '../../tests/support/fleet';
import { waitUntil } from '../../tests/support/wait';
import { type Tab, temporaryFolder } from './browser';
import type { Case } from './case';
import { producerOptions } from './shop';
import { editorText } from './write-cases';

const PRICE = { field: 'price', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } };
const WRAPPED = { schema: { fields: [PRICE] }, payload: { price: 'BFY=', lines: [{ sku: 'A7' }] } };

async function download(tab: Tab, button: string): Promise<[name: string, content: string]> {
  const { name, path } = await tab.download(button);
  return [name, readFileSync(path, 'utf8')];
}

async function drag(tab: Tab, selector: string, distance: number): Promise<number> {
  const element = tab.page.locator(selector).first();
  const [before, handle] = [await element.boundingBox(), await element.locator('> .resizer').boundingBox()];
  const [x, y] = [handle!.x + 2, handle!.y + 8];
  await tab.page.mouse.move(x, y);
  await tab.page.mouse.down();
  await tab.page.mouse.move(x + distance, y);
  await tab.page.mouse.up();
  return Math.round((await element.boundingBox())!.width - before!.width);
}

export const decodingCases: readonly Case[] = [
  {
    name: 'decoding: Fields shows whole numbers of long values, and marks what it cuts',
    seed: [985, 981, 5000].map((length) => ({
      topic: 'long',
      value: { pad: 'p'.repeat(length), total: 1234567 },
    })),
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/long?view=fields');
      await tab.counts(tab.rows().filter({ hasText: /p…\s*1234567\s*$/ }), 3);
      await tab.visit('topics/long?q=1234567');
      await tab.sees('mark', '1234567');
    },
  },
  {
    name: "decoding: Connect's JSON is shown, found, folded, downloaded and resent with its schema",
    seed: [{ topic: 'wrapped', key: '=1+1', value: WRAPPED }],
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/wrapped?q=11.10');
      await tab.sees(tab.rows(), '11.10');
      assert.equal((await tab.rows().textContent())!.split('11.10').length, 2, 'the value is shown once');
      await tab.inspect('match');
      assert.equal(await drag(tab, 'th', 60), 60);
      await tab.rows().click();
      await tab.sees('.panel', "Connect's JSON", '"price": 11.10', 'A7');
      await tab.click('Fold "lines"');
      await tab.sees('.panel', '"lines": […]');
      assert.equal(await drag(tab, '.panel', -80), 80);
      await tab.inspect('folded');
      await tab.click('Edit and resend');
      await tab.choose('Encoding of value', 'Text');
      assert.equal(
        await tab.page.getByLabel('Value', { exact: true }).last().inputValue(),
        JSON.stringify(WRAPPED),
      );
      await tab.discard();
      await tab.click('Download records');
      await tab.choose('Format', 'CSV, decoded');
      const [name, content] = await download(tab, 'Download');
      assert.equal(name, 'wrapped.csv');
      assert.match(content, /^"topic",.*\r\n"wrapped","0","0",".*","'=1\+1","\{""price"":11\.10,.*\r\n$/);
    },
  },
  {
    name: "decoding: an edited or new record of Connect's JSON is checked against its schema",
    seed: [{ topic: 'checked', value: { schema: { type: 'int32' }, payload: 1 } }],
    async run({ shop }) {
      const { tab } = await shop();
      const send = async (text: string): Promise<void> => {
        await tab.counts(tab.page.locator('dialog option:checked', { hasText: "Connect's JSON" }), 1);
        await tab.page.getByLabel('Value', { exact: true }).last().fill(text);
        await tab.click('Send');
      };
      await tab.visit('topics/checked');
      await tab.rows().click();
      await tab.click('Edit and resend');
      await send('{"schema":{"type":"int32"},"payload":null}');
      await tab.sees('dialog', 'Choose Text to send it unchecked');
      await tab.inspect('connect-json');
      await send('{"schema":{"type":"int32"},"payload":2}');
      await tab.sees('.toast', 'Wrote offset 1');
      await tab.visit('topics/checked');
      await tab.click('Produce');
      await send('"three"');
      await tab.sees('dialog', 'expected a whole number');
      await tab.choose('Encoding of value', 'Text');
      await tab.click('Send');
      await tab.sees('.toast', 'Wrote offset 2');
    },
  },
  {
    name: 'decoding: an edited record keeps its framing, unless another is chosen',
    seed: [
      {
        id: 900,
        subject: 'framed-value',
        schema: '{"type":"record","name":"Row","fields":[{"name":"n","type":"int"}]}',
      },
      {
        topic: 'framed',
        key: 'k',
        valueBase64: 'Ag==',
        headers: [{ name: 'apicurio.value.globalId', valueBase64: 'AAAAAAAAA4Q=' }],
      },
    ],
    async run({ shop }) {
      const { tab } = await shop();
      const edit = async (n: number): Promise<string> => {
        await tab.visit(`topics/framed?q=value.n:${n}`);
        await tab
          .rows()
          .filter({ hasText: `{n: ${n}}` })
          .click();
        await tab.click('Edit and resend');
        const field = tab.page.getByRole('textbox', { name: 'Value', exact: true });
        assert.equal(await field.evaluate((area) => Reflect.get(area, 'selectionStart')), 0);
        await tab.page.getByRole('textbox', { name: 'Key', exact: true }).fill('{\n"id": 1\n}');
        await tab.counts(tab.page.locator('textarea[rows="3"]'), 1);
        await tab.page
          .getByLabel('Value', { exact: true })
          .last()
          .fill(`{"n":${n + 1}}`);
        return tab.page.getByLabel('Framing of value').inputValue();
      };
      assert.equal(await edit(1), 'apicurio-header');
      await tab.inspect('framing');
      await tab.click('Send');
      await tab.sees('.toast', 'Wrote offset 1');
      assert.equal(await edit(2), 'apicurio-header');
      await tab.choose('Framing of value', "Confluent's prefix");
      await tab.click('Send');
      await tab.sees('.toast', 'Wrote offset 2');
      assert.equal(await edit(3), 'confluent');
    },
  },
  {
    name: 'decoding: a download that may lack matches fails, and can be saved as incomplete',
    isSlow: true,
    seed: ['x-1', `${'y'.repeat(900_000)}x-2`].map((value) => ({ topic: 'unsearchable', value })),
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit(`topics/unsearchable?q=${encodeURIComponent('/x-\\d+/')}`);
      await tab.sees('main', 'not searched in full', 'Searched in part');
      await tab.click('Download records');
      await tab.click('Download');
      await tab.sees('dialog', 'The download may lack matches');
      await tab.inspect('download');
      assert.equal(
        (await download(tab, 'Save the incomplete file of 1 record'))[0],
        'unsearchable.incomplete.jsonl',
      );
    },
  },
  {
    name: "decoding: a long key is produced, read with a chosen decoder, and gets a schema's example as its value",
    isSlow: true,
    seed: [{ topic: 'numbers' }],
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/numbers');
      await tab.click('Produce');
      await tab.fill('Key', '20000001');
      await tab.choose('Encoding of key', 'Long (64 bits)');
      await tab.choose('Encoding of value', 'Schema payments-value');
      await waitUntil('the example', async () => (await editorText(tab)).includes('currency'));
      await tab.inspect('example');
      await tab.click('Send');
      await tab.sees(tab.rows(), '20000001 0x0000000001312d01', 'currency');
      await tab.choose('Decode each key as', 'Key: integer');
      await tab.sees(tab.rows(), /20000001 \{/);
      await tab.choose('Decode each value as', 'Value: hex');
      await tab.sees(tab.rows(), '0x0000000002');
      // Other cases write to this topic too.
      await tab.visit('topics/__consumer_offsets?q=shipping');
      await tab.sees(tab.rows(), 'group: "shipping"');
    },
  },
  {
    name: 'decoding: without most brokers, topics, records and groups are unknown instead of empty',
    isSlow: true,
    async run({ open }) {
      const overrides = { 'default.replication.factor': '3' };
      const fleet = await Fleet.create({ size: 3, folder: temporaryFolder(), overrides, isDirect: true });
      const [first, ...others] = fleet.nodeIds as [number, number, number];
      await fleet.start(fleet.nodeIds);
      await fleet.serving();
      const kafka = new Kafka({ brokers: [fleet.address(first)], logLevel: logLevel.NOTHING });
      const [producer, admin] = [kafka.producer(producerOptions), kafka.admin()];
      await Promise.all([producer.connect(), admin.connect()]);
      await producer.send({ topic: 'kept', messages: [{ value: 'x' }] });
      await admin.setOffsets({ groupId: 'g', topic: 'kept', partitions: [{ partition: 0, offset: '0' }] });
      await Promise.all([producer.disconnect(), admin.disconnect()]);
      const tab = await open(`http://localhost:${await fleet.adminPort(first)}/`);
      await fleet.kill(others);
      await tab.visit('topics');
      await tab.sees(tab.rows('Topics'), /kept .*unknown unknown/);
      await tab.inspect('brokers-down');
      for (const path of ['topics/kept', 'topics/kept/rows', 'groups']) {
        await tab.visit(path);
        await tab.sees('main', /is unknown|are unknown|Not available/);
        assert.doesNotMatch(
          String(await tab.page.locator('main').textContent()),
          /No (?:records|groups|rows)/,
        );
      }
    },
  },
];
