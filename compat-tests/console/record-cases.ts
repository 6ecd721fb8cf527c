/** Browsing, searching and writing records. Most cases are faults that users of other Kafka UIs have reported. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { waitUntil } from '../../tests/support/wait';
import type { Case } from './case';
import { producerOptions } from './shop';

const numbered = (topic: string, count: number, more: (at: number) => object = () => ({})) =>
  Array.from({ length: count }, (_, at) => ({ topic, value: `record-${at}.`, ...more(at) }));

export const recordCases: readonly Case[] = [
  {
    name: 'records: large numbers stay exact in JSON, Avro and Protobuf, and decimals are decoded',
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/orders?q=key:order-48000');
      await tab.rows().click();
      await tab.sees('.panel', '"id": 9007199254740993');
      await tab.visit('topics/payments?record=payments:0:0');
      await tab.sees('.panel', 'Avro · schema 1', '9007199254740993', '12.50');
      await tab.click('Hex');
      await tab.sees('.hex', '00 00 00 00 01 82 80');
      await tab.visit('topics/shipments?view=fields');
      await tab.sees('.table', 'carrier', '9007199254740993', 'DHL');
    },
  },
  {
    name: 'records: twenty rows fit, the keyboard moves through them, and the panel has a URL',
    seed: numbered('keys', 350),
    async run({ shop }) {
      const { tab } = await shop();
      const { keyboard } = tab.page;
      await tab.visit('topics/keys');
      await tab.sees(tab.rows().first(), 'record-349.');
      const [row, footer] = [
        await tab.rows().nth(19).boundingBox(),
        await tab.page.locator('.status').boundingBox(),
      ];
      assert.ok(row!.y + row!.height <= footer!.y, `row 20 ends at ${row!.y + row!.height}`);
      await keyboard.press('ArrowDown');
      await tab.sees('tr:focus-within', 'record-349.');
      await keyboard.press('Enter');
      await tab.sees('.panel', 'record-349.');
      await keyboard.press('ArrowDown');
      await tab.sees('.panel', 'record-348.');
      await tab.page.reload();
      await tab.sees('.panel', 'record-348.');
      await keyboard.press('Escape');
      await tab.counts(tab.page.locator('.panel'), 0);
      await waitUntil('the oldest record', async () => {
        await keyboard.press('End');
        return (await tab.rows().last().textContent())?.includes('record-0.');
      });
      await tab.sees('.status', '350 records');
      await tab.page.getByLabel('Position').fill('42');
      await keyboard.press('Enter');
      await tab.sees(tab.rows().first(), 'record-42.');
      await keyboard.press('Escape');
      await keyboard.press('/');
      await keyboard.type('record-7.\n');
      await tab.sees('.status', '1 found');
    },
  },
  {
    name: 'records: live records appear at the top, wait while one is open, and stop in a hidden tab',
    seed: [{ topic: 'live' }],
    async run({ shop }) {
      const { tab, broker } = await shop();
      const producer = broker.client('live').producer(producerOptions);
      await producer.connect();
      const send = (value: string | null) => producer.send({ topic: 'live', messages: [{ key: '', value }] });
      await tab.visit('topics/live');
      await tab.sees('.empty', 'No records yet');
      await send(null);
      await tab.sees(tab.rows(), 'empty null');
      await tab.rows().click();
      await tab.sees('.panel', 'a tombstone');
      await send('second');
      await tab.click('↑ 1 new record');
      await tab.sees(tab.rows().first(), 'second');
      await tab.click('Close');

      const hide = (isHidden: boolean) =>
        tab.page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true });
          document.dispatchEvent(new Event('visibilitychange'))`);
      await Promise.all([
        tab.page.waitForEvent('requestfailed', (request) => request.url().endsWith('/tail')),
        hide(true),
      ]);
      await send('third');
      await hide(false);
      await tab.sees(tab.rows().first(), 'third');
      await tab.counts(tab.rows(), 3);
      await tab.enter('Search this topic', 'fourth');
      await tab.sees('.status', '0 found', 'Search complete');
      await hide(true);
      await send('fourth');
      await hide(false);
      await tab.sees(tab.rows(), 'fourth');
      await producer.disconnect();
    },
  },
  {
    name: 'records: markers give no empty page and no lag, and appear on request',
    seed: [{ topic: 'marked' }, { group: 'marked', topic: 'marked', partition: 0, offset: 1 }],
    async run({ shop }) {
      const { tab, broker } = await shop();
      const producer = broker.client('marked').producer({ ...producerOptions, transactionalId: 'marked' });
      await producer.connect();
      for (const [outcome, count] of [
        ['commit', 1],
        ['abort', 150],
      ] as const) {
        const transaction = await producer.transaction();
        await transaction.send({ topic: 'marked', messages: Array(count).fill({ value: `to-${outcome}` }) });
        await transaction[outcome]();
      }
      await producer.disconnect();
      await tab.visit('groups?q=marked');
      await tab.sees(tab.rows('Groups'), /marked 0 0 0 s/);
      await tab.visit('groups/marked');
      await tab.sees('main', 'Only transaction markers', 'up to date');
      await tab.visit('topics/marked');
      await tab.sees(tab.rows(), 'to-commit');
      await tab.counts(tab.rows(), 1);
      await tab.page.getByLabel('Aborted').check();
      await tab.sees(tab.rows(), 'abort marker', 'aborted to-abort');
    },
  },
  {
    name: 'records: live rows of a transaction follow its outcome',
    isSlow: true,
    seed: [{ topic: 'pending' }],
    async run({ shop }) {
      const { tab, broker } = await shop();
      const producer = broker.client('pending').producer({ ...producerOptions, transactionalId: 'pending' });
      await producer.connect();
      await tab.visit('topics/pending');
      for (const outcome of ['commit', 'abort'] as const) {
        const transaction = await producer.transaction();
        await transaction.send({ topic: 'pending', messages: [{ value: `to-${outcome}` }] });
        await tab.sees(tab.rows(), `open transaction to-${outcome}`);
        await transaction[outcome]();
        await tab.counts(tab.page.getByText('open transaction'), 0);
        await tab.counts(tab.rows(), 1);
      }
      await tab.sees(tab.rows(), 'to-commit');
      await producer.disconnect();
    },
  },
  {
    name: 'records: an open topic appears when it is created, and starts over when it is replaced',
    isSlow: true,
    async run({ shop }) {
      const { tab, broker } = await shop();
      const run = (input: string, ...args: string[]) =>
        execFileSync(process.execPath, ['dist/pyralog.js', ...args, '-b', broker.address], { input });
      await tab.visit('topics/reborn');
      await tab.sees('.failed', 'Not found');
      run('old-0\nold-1', 'produce', 'reborn');
      await tab.sees(tab.rows(), 'old-1');
      run('', 'topic', 'delete', 'reborn');
      run('new-0\nnew-1\nnew-2', 'produce', 'reborn');
      await tab.sees(tab.rows(), /new-2.*new-1.*new-0/);
      await tab.counts(tab.rows(), 3);
      run('', 'topic', 'delete', 'reborn');
      await tab.sees('main', /Not found|not up to date/);
      await tab.enter('Search this topic', 'third');
      await tab.sees('.failed', 'Not found');
      run('third', 'produce', 'reborn');
      await tab.sees(tab.rows(), 'third');
    },
  },
  {
    name: 'records: binary numbers are decoded, and the command of a record writes the same record',
    isSlow: true,
    seed: [{ topic: 'counts', keyBase64: 'AAAAKg==', value: '{"name":"M\\u00fcller"}' }],
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/counts?q=key:42&record=counts:0:0');
      await tab.sees(tab.rows(), '42 0x0000002a', 'Müller');
      await tab.sees('.panel', 'As an int: 42');
      await tab.visit('topics/counts');
      await tab.click('Produce');
      await tab.fill('Value', `{"it's": 1,}`);
      await tab.sees('dialog', 'not valid JSON');
      await tab.click('Send');
      const command = await tab.page.locator('.toast code').textContent();
      execFileSync('sh', ['-c', `pyralog() { "$0" dist/pyralog.js "$@"; }; ${command}`, process.execPath]);
      await tab.counts(tab.rows().filter({ hasText: `{"it's": 1,}` }), 2);
    },
  },
  {
    name: 'records: a position is read as on the command line, and a time in the zone of the browser',
    isSlow: true,
    seed: [
      { topic: 'hours', configs: { 'retention.ms': -1 } },
      ...numbered('hours', 24, (at) => ({ key: 'k', timestamp: Date.UTC(2026, 4, 1, at) })),
      { topic: 'hours', key: 'k', value: 'late', timestamp: Date.UTC(2026, 3, 1) },
    ],
    async run({ shop, open }) {
      const tab = await open((await shop()).broker.url, 'Asia/Tokyo');
      await tab.visit('topics/hours');
      for (const [position, first] of [
        ['2026-05-01 12:00:00', '2026-05-01 12:00:00 0 3 k record-3.'],
        ['-2', 'record-23.'],
      ] as const) {
        await tab.page.getByLabel('Position').fill(position);
        await tab.page.keyboard.press('Enter');
        await tab.sees(tab.rows().first(), first);
      }
      await tab.counts(tab.rows(), 2);
      await tab.visit('topics/hours/history?of=hours:0:0');
      await tab.sees(tab.rows().first(), 'late');
    },
  },
  {
    name: 'records: a compacted topic is counted by its records, and a value of 512 KB is shown in parts',
    seed: [
      { topic: 'sparse', configs: { 'cleanup.policy': 'compact' } },
      ...numbered('sparse', 3, (at) => ({ key: `${at}`, offset: at * 50_000_000 })),
      { topic: 'large', value: Array.from({ length: 75_000 }, (_, at) => 100_000 + at) },
    ],
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/sparse');
      await tab.sees('.status', /^3 records /);
      await tab.visit('topics/large?record=large:0:0');
      await tab.sees('.panel', '513 KiB', '100298');
      assert.ok((await tab.page.locator('body *').count()) < 2000);
      await tab.click('Show more lines');
      await tab.sees('.panel', '101198');
    },
  },
  {
    name: 'search: finds headers across topics, pauses and continues, adds a clicked value, and explains a bad query',
    seed: [
      ...numbered('haystack', 150),
      { topic: 'needles', value: { size: 7 }, headers: { pin: 'golden' } },
    ],
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('search');
      await tab.enter('Search records', 'header.pin:golden');
      await tab.sees('.status', '1 found', 'Search complete');
      await tab.rows().click();
      await tab.click('7');
      assert.match(tab.page.url(), /q=header.pin:golden%20value.size:7/);
      await tab.sees(tab.rows(), 'needles');
      await tab.visit('search?q=record&topics=haystack');
      await tab.sees('.status', '100 found', /Paused at \d+%/);
      await tab.click('Continue search');
      await tab.sees('.status', '150 found', 'Search complete');
      await tab.enter('Search records', 'size:7');
      await tab.sees('.empty', 'No record matches', 'for a field, write value.size:7');
      await tab.enter('Search records', '/(/');
      await tab.sees('.failed', 'Invalid request');
    },
  },
  {
    name: 'records: produce, resend, download and import keep the bytes, and show their commands',
    seed: [{ topic: 'original' }, { topic: 'copy' }],
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/original');
      await tab.click('Produce');
      await tab.fill('Key', 'k');
      await tab.fill('Value', '{"n": 9007199254740993}');
      await tab.click('Add header');
      await tab.fill('Name of header 1', 'source');
      await tab.fill('Header 1', 'console');
      await tab.click('Send');
      await tab.sees('.toast', 'Wrote offset 0', 'pyralog produce original');
      await tab.rows().click();
      await tab.click('Edit and resend');
      await tab.page.getByPlaceholder('0, as before').waitFor();
      await tab.fill('Key', 'k2');
      await tab.page.getByPlaceholder('by key').waitFor();
      await tab.click('Send');
      await tab.sees('.toast', 'Wrote offset 1');
      await tab.click('Download records');
      const { path: file } = await tab.download('Download');
      const saved = readFileSync(file, 'utf8')
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line));
      const common = ['{"n": 9007199254740993}', [{ name: 'source', value: 'console' }]];
      assert.deepEqual(
        saved.map(({ key, value, headers }) => [key, value, headers]),
        [
          ['k', ...common],
          ['k2', ...common],
        ],
      );
      await tab.visit('topics/copy');
      await tab.sees('h1', 'copy');
      await tab.click('Produce');
      await tab.click('From a file');
      await tab.page.locator('[type=file]').setInputFiles(file);
      await tab.click('Send');
      await tab.sees(tab.rows(), 'k2', '9007199254740993');
    },
  },
  {
    name: 'records: edited Avro and Protobuf records are encoded with their schemas',
    isSlow: true,
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/payments?record=payments:0:0');
      await tab.click('Edit and resend');
      await tab.fill('Value', '{"id": "x"}');
      await tab.click('Send');
      await tab.page.locator('dialog [role=alert]').waitFor();
      await tab.fill('Value', '{"id": 9007199254740995, "amount": "0.99"}');
      await tab.click('Send');
      await tab.sees('.toast', 'Wrote offset 30');
      await tab.visit('topics/payments?record=payments:0:30');
      await tab.sees('.panel', 'Avro', '9007199254740995', '0.99');
      await tab.visit('topics/shipments?record=shipments:0:0');
      await tab.sees('.panel', 'Protobuf Shipment');
      await tab.click('Edit and resend');
      await tab.fill('Value', '{"carrier": "UPS"}');
      await tab.enter('Message', 'Parcel');
      await tab.sees('dialog [role=alert]', 'expected one of Shipment');
      await tab.enter('Message', 'Shipment');
      await tab.sees('.toast', 'Wrote offset 12');
    },
  },
  {
    name: 'changes: a Debezium update without `before` is compared with the previous record, and has a history',
    seed: [
      [7, 'c', 'new'],
      [8, 'c', 'other'],
      [7, 'u', 'paid'],
    ].map(([id, op, state]) => ({
      topic: 'cdc',
      key: { id },
      value: {
        before: null,
        after: { id, state },
        op,
        ts_ms: 1,
        source: { connector: 'postgresql', schema: 'public', table: 'orders' },
      },
    })),
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/cdc');
      await tab.sees(tab.rows().first(), 'update public.orders id=7', '"new" → "paid"');
      await tab.rows().first().click();
      await tab.sees('.panel', 'state "new" "paid"', 'compared with the previous record');
      await tab.page.getByRole('link', { name: 'Key history' }).click();
      await tab.sees('main', 'History of the key id=7', '2 found', '"new" → "paid"');
    },
  },
];
