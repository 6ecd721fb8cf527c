/** A view compares values by their type, follows its data or shows its time, and fits a phone. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { startBroker, type Tab } from './browser';
import type { Case } from './case';
import { paste } from './paste';
import { fitsPhone } from './phone';
import { clientOf, editRecord } from './write-cases';

const AS_OF = /as of \d{4}-\d\d-\d\d \d\d:\d\d:\d\d/;
const numbered = (count: number): object[] =>
  Array.from({ length: count }, (_, at) => ({ topic: 't', key: `${at}`, value: { n: at } }));

async function downloadedOffsets(tab: Tab): Promise<number[]> {
  await tab.click('Download records');
  await tab.sees('dialog', 'Saves the committed records');
  const lines = readFileSync((await tab.download('Download')).path, 'utf8')
    .trimEnd()
    .split('\n');
  return lines.map((line) => JSON.parse(line).offset);
}

export const viewCases: readonly Case[] = [
  {
    name: 'view: an instant in a value finds the same records in any zone, in a search and a download',
    async run({ open }) {
      const broker = await startBroker([{ topic: 't' }], ['--registry-port', '0']);
      const api = clientOf(broker);
      const type = { type: 'long', logicalType: 'timestamp-millis' };
      const schema = JSON.stringify({ type: 'record', name: 'R', fields: [{ name: 'at', type }] });
      await api.call('subject/register', { subject: 't-value', type: 'AVRO', schema });
      for (const hour of ['09', '10', '11', '12']) {
        const value = { text: `{"at":"2026-05-01T${hour}:00:00Z"}`, schema: { subject: 't-value' } };
        await api.call('produce', { topic: 't', key: null, value, headers: [] });
      }
      for (const time of ['2026-05-01T10:00:00Z', '2026-05-01T12:00+02:00']) {
        const tab = await open(broker.url, 'Asia/Tokyo');
        await tab.visit(`topics/t?q=${encodeURIComponent(`value.at>=${time}`)}`);
        await tab.sees('.status', '3 found', 'Search complete');
        assert.deepEqual(await downloadedOffsets(tab), [1, 2, 3]);
        await tab.enter('Search this topic', `value.at:${time}`);
        await tab.sees('.status', '1 found');
      }
    },
  },
  {
    name: 'view: an epoch number is an instant if its schema or envelope says so, and is refused otherwise',
    async run({ open }) {
      const hoursMs = [9, 10, 11].map((hour) => Date.UTC(2026, 4, 1, hour));
      const name = 'io.debezium.time.MicroTimestamp';
      const schema = { type: 'struct', fields: [{ field: 'at', type: 'int64', name }] };
      const broker = await startBroker(
        [
          { topic: 'avro' },
          ...hoursMs.flatMap((ms) => [
            { topic: 'json', value: { schema, payload: { at: 1_000 * ms } } },
            { topic: 'bare', value: { op: 'c', after: { at: ms }, source: { ts_ms: ms } } },
          ]),
        ],
        ['--registry-port', '0'],
      );
      const [tab, api] = [await open(broker.url, 'Asia/Tokyo'), clientOf(broker)];
      const fields = [{ name: 'at', type: { type: 'long', 'connect.name': name } }];
      const avro = JSON.stringify({ type: 'record', name: 'R', fields });
      await api.call('subject/register', { subject: 'avro-value', type: 'AVRO', schema: avro });
      for (const ms of hoursMs) {
        const value = {
          text: `{"at":"${new Date(ms).toISOString().slice(0, 19)}"}`,
          schema: { subject: 'avro-value' },
        };
        await api.call('produce', { topic: 'avro', key: null, value, headers: [] });
      }
      const time = '2026-05-01T12:00+02:00';
      for (const [topic, query, ...expected] of [
        ['avro', `value.at>=${time}`, '2 found', 'Search complete'],
        ['json', `value.at>${time}`, '1 found', 'Search complete'],
        ['json', `value.payload.at>=${time}`, '2 found', 'Search complete'],
        ['bare', `value.source.ts_ms:${time}`, '1 found', 'Search complete'],
        ['bare', `value.after.at:${time}`, 'The result is unknown', `${hoursMs[1]} in milliseconds`],
        ['bare', `value.after.at:${hoursMs[1]}`, '1 found', 'Search complete'],
        ['json', `value.at>${hoursMs[1]}`, 'The result is unknown', 'a number of unknown unit'],
      ]) {
        await tab.visit(`topics/${topic}?q=${encodeURIComponent(query!)}`);
        await tab.sees('main', ...expected);
      }
    },
  },
  {
    name: 'view: rows and search results show their time, and rows and a record say that they are gone',
    async run({ open }) {
      const broker = await startBroker(numbered(3));
      const [rows, search, api] = [await open(broker.url), await open(broker.url), clientOf(broker)];
      await rows.visit('topics/t/rows');
      await rows.sees('.status', '3 rows', AS_OF);
      await search.visit('search?q=n&record=t:0:1');
      await search.sees('.status', '3 found', AS_OF);
      await search.sees('.panel', 'Edit and resend');
      await api.call('topic/empty', { topic: 't' });
      await search.sees('.panel', /^(?!.*Edit and resend).*Not found/);
      await api.call('topic/delete', { topic: 't' });
      await rows.sees('main', /^(?!.*3 rows).*Not found/);
      await api.call('topic/create', { topic: 't' });
      await rows.sees('.status', '0 rows');
    },
  },
  {
    name: "view: the overview does not list the console's own requests as a client's problem",
    async run({ open }) {
      const broker = await startBroker(numbered(3));
      const tab = await open(broker.url);
      await clientOf(broker).call('topic/empty', { topic: 't' });
      await tab.visit('topics/t?record=t:0:1');
      await tab.sees('.panel', 'Not found');
      await assert.rejects(clientOf(broker).call('topic/create', { topic: 'not valid' }));
      await tab.visit('overview');
      await tab.sees('main', 'No problems right now');
    },
  },
  {
    name: 'view: the overview lists a consumer that hangs before its first commit',
    isSlow: true,
    async run({ defer, open }) {
      const broker = await startBroker(numbered(3));
      const consumer = broker
        .client('hanging')
        .consumer({ groupId: 'g', sessionTimeout: 6_000, heartbeatInterval: 1_000 });
      const hang = Promise.withResolvers<void>();
      defer(async () => {
        await Promise.all([consumer.disconnect(), hang.resolve()]);
      });
      await consumer.subscribe({ topic: 't', fromBeginning: true });
      await consumer.run({ eachMessage: () => hang.promise });
      const tab = await open(broker.url);
      await tab.visit('overview');
      await tab.sees('.problems', 'Group g', 'Records wait for the group in topic t');
      await tab.visit('groups');
      await tab.sees(tab.rows('Groups'), '0 to 3');
      await tab.visit('groups/g');
      for (const where of ['.summary strong', tab.rows('Partitions')]) await tab.sees(where, '0 to 3');
      await tab.inspect('group-without-commit');
      assert.match(
        await paste(`pyralog group describe g -b ${broker.address}`),
        /lag 0 to 3\n.*\nt .* 0 to 3 /,
      );
    },
  },
  {
    name: 'view: after a return to real time, new events are above those of the future',
    async run({ open }) {
      const broker = await startBroker([], ['--test-controls']);
      const [tab, api] = [await open(broker.url), clientOf(broker)];
      await api.call('test', { command: 'advance', args: { duration: '1h' } });
      await api.call('topic/create', { topic: 'earlier' });
      await tab.visit('tests');
      await tab.click('Return to real time');
      await tab.sees('.toast', 'real time again');
      await api.call('topic/create', { topic: 'later' });
      await tab.visit('events');
      await tab.sees('main', /create later.*create earlier/);
    },
  },
  {
    name: "view: a download takes the toolbar's position and a search that is not submitted",
    async run({ open }) {
      const tab = await open((await startBroker(numbered(6))).url);
      await tab.visit('topics/t?at=4&order=oldest');
      await tab.counts(tab.rows(), 2);
      assert.deepEqual(await downloadedOffsets(tab), [4, 5]);
      await tab.visit('topics/t?at=2');
      await tab.counts(tab.rows(), 3);
      assert.deepEqual(await downloadedOffsets(tab), [0, 1, 2]);
      await tab.visit('topics/t');
      await tab.counts(tab.rows(), 6);
      await tab.fill('Search this topic', 'value.n>2');
      assert.deepEqual(await downloadedOffsets(tab), [3, 4, 5]);
      await tab.fill('Search this topic', '');
      await tab.page.getByLabel(/^Position/).fill('5');
      assert.deepEqual(await downloadedOffsets(tab), [5]);
    },
  },
  {
    name: 'view: a CSV file with a value that cannot be decoded is saved whole, with a warning',
    async run({ open }) {
      const unknownSchema = { topic: 't', valueBase64: Buffer.of(0, 0, 0, 0, 99, 1).toString('base64') };
      const tab = await open(
        (await startBroker([unknownSchema, ...numbered(1)], ['--registry-port', '0'])).url,
      );
      await tab.visit('topics/t');
      await tab.click('Download records');
      await tab.choose('Format', 'CSV, decoded');
      const { name, path } = await tab.download('Download');
      assert.deepEqual([name, readFileSync(path, 'utf8').trimEnd().split('\n').length], ['t.csv', 3]);
      await tab.sees('dialog', 'Saved all 2 records. Some values are not decoded');
    },
  },
  {
    name: "view: the fields of a reset and of a record's editor are usable on a phone",
    async run({ open }) {
      const record = { topic: 't', key: 'k', value: 'v', headers: { name: 'h' } };
      const tab = await open(
        (await startBroker([record, { group: 'g', topic: 't', partition: 0, offset: 0 }])).url,
      );
      await tab.visit('groups/g');
      await tab.click('Reset offsets');
      await fitsPhone(tab, 'dialog :is(input, select)', 100);
      await tab.inspect('phone-reset');
      await tab.click('Cancel');
      await editRecord(tab, 't', 0);
      await fitsPhone(tab, 'dialog :is(input, select, textarea)', 100);
      await tab.inspect('phone-editor');
    },
  },
];
