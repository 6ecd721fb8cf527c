/** Topics, groups, schemas, clients and the overview. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from '../../protocol';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { joiningStreams } from '../../tests/support/streams-members';
import { type ConsoleBroker, startBroker } from './browser';
import type { Case } from './case';
import { ACCESS } from './every-change-cases';
import { cutControls, PHONE_WIDTH } from './phone';
import { producerOptions } from './shop';
import { clientOf } from './write-cases';

const MARKUP = '<img src=x onerror=alert(1)>\u202e';
const SHOWN = '<img src=x onerror=alert(1)>\\u202e';
const LONG_TOPIC = 'com.example.logistics.warehouse.v1';

/** Each screen, with a text that it has once it is loaded, and a button that opens a dialog there. */
const SCREENS: readonly (readonly [string, string, string?])[] = [
  ['topics/orders?record=orders:0:100', 'Leader epoch', 'Edit and resend'],
  ['groups/shipping', 'Assignor', 'Reset offsets'],
  ['overview', 'ledger-1', 'Go to'],
  ['topics', ' partitions ·', 'Create topic'],
  ['topics/shop.public.customers?record=shop.public.customers:0:36', 'Before'],
  ['topics/orders?view=fields', 'header.trace'],
  ['topics/orders/partitions', 'topic id'],
  ['topics/orders/clients', 'checkout'],
  ['topics/emails/events', 'Records rejected'],
  ['topics/orders/settings', 'retention.ms'],
  ['topics/missing', 'Not found'],
  ['search', 'Find a record', 'Keyboard shortcuts'],
  ['search?q=cancelled', '100 found'],
  ['groups', 'analytics'],
  ['schemas', 'shipments-value'],
  ['schemas/payments-value', 'currency'],
  ['clients?client=mailer,User:ANONYMOUS,127.0.0.1', 'Records rejected'],
  ['events?kind=rebalance', 'shipping'],
  ['connectors', 'No connectors yet'],
  ['access', 'ACLs are off'],
  ['access/quotas', 'No quotas', 'Add quota'],
  ['mirrors', 'No mirrors'],
  ['tests', 'A snapshot saves', 'Inject fault'],
];

function accessibility(
  title: string,
  screens: typeof SCREENS,
  colorScheme: 'light' | 'dark',
  width: number,
): Case {
  return {
    name: `axe: ${title} no serious finding, ${colorScheme} and ${width} pixels wide`,
    isSlow: screens.length > 1,
    async run({ shop }) {
      const { tab } = await shop();
      await tab.prefer(colorScheme);
      await tab.page.setViewportSize({ width, height: 700 });
      const failures: string[] = [];
      const audit = () => tab.audit().catch((error: Error) => failures.push(error.message));
      for (const [path, text, button] of screens) {
        await tab.visit(path);
        await tab.sees('main', text);
        await audit();
        if (button === undefined) continue;
        await tab.click(button);
        await audit();
        await tab.page.keyboard.press('Escape');
        await tab.counts(tab.page.locator('dialog'), 0);
      }
      assert.equal(failures.length, 0, failures.join('\n'));
    },
  };
}

/** Screens whose buttons need other data or settings than the shop has. */
const ADMIN_SCREENS: typeof SCREENS = [
  ['topics/t/rows', '1 row'],
  ['topics/t/partitions', 'topic id', 'Add partitions'],
  ['topics/t/settings', 'retention.ms', 'Delete topic'],
  ['topics/t/settings?q=retention', 'retention.ms', 'Edit retention.ms'],
  ['topics/t', '1 record', 'Produce'],
  ['topics/t', '1 record', 'Download records'],
  ['topics/t/history?record=t:0:0', 'Leader epoch'],
  ['access', 'User:u', 'Add ACL'],
  ['access/check', 'Principal'],
  ['access/users', 'SCRAM', 'Add user'],
  ['access/quotas', 'producer_byte_rate', 'Add quota'],
  ['settings?q=message.max', 'message.max.bytes', 'Edit message.max.bytes'],
  ['schemas', 'Register schema', 'Register schema'],
  ['tests', 'Restore', 'Save snapshot'],
];

async function startAdminBroker(): Promise<ConsoleBroker> {
  const broker = await startBroker(
    [{ topic: 't', key: 'k', value: { n: 1 } }],
    ['--test-controls', '--registry-port', '0', ...ACCESS],
  );
  const api = clientOf(broker);
  await api.call('user/set', { user: 'u', password: 'p', isNew: true });
  await api.call('quota/set', { entity: { user: 'u' }, key: 'producer_byte_rate', value: 1_000 });
  await api.call('acl/add', {
    resourceType: 'TOPIC',
    name: 't',
    patternType: 'LITERAL',
    principal: 'User:u',
    host: '*',
    permission: 'ALLOW',
    operations: ['READ'],
  });
  await api.call('test', { command: 'snapshot', args: { name: 'saved' } });
  await api.call('test', { command: 'fault', args: { group: 'none', error: 'NOT_COORDINATOR' } });
  return broker;
}

export const screenCases: readonly Case[] = [
  {
    name: 'phone: every screen and its dialog has all controls within 360 pixels',
    isSlow: true,
    async run({ open, shop }) {
      const [shopTab, adminTab] = [(await shop()).tab, await open((await startAdminBroker()).url)];
      const failures: string[] = [];
      for (const [tab, screens] of [
        [shopTab, SCREENS],
        [adminTab, ADMIN_SCREENS],
      ] as const) {
        await tab.page.setViewportSize({ width: PHONE_WIDTH, height: 700 });
        const check = async (name: string): Promise<void> => {
          failures.push(...(await cutControls(tab)).map((control) => `${name}: ${control}`));
          await tab.picture(`phone-${name.replace(/\W+/g, '-')}`);
        };
        for (const [path, text, button] of screens) {
          await tab.visit(path);
          await tab.sees('main', text);
          await check(path);
          if (button === undefined) continue;
          await tab.click(button);
          await tab.counts(tab.page.locator('dialog'), 1);
          await check(`${path} ${button}`);
          await tab.page.keyboard.press('Escape');
          await tab.counts(tab.page.locator('dialog'), 0);
        }
      }
      const visited = [...SCREENS, ...ADMIN_SCREENS].map(([path]) => `#/${/^\w+/.exec(path)![0]}`);
      for (const link of await adminTab.page.locator('.sidebar nav a').all()) {
        const href = (await link.getAttribute('href'))!;
        if (!visited.includes(href)) failures.push(`${href}: this case does not visit it`);
      }
      assert.equal(failures.length, 0, failures.join('\n'));
    },
  },
  {
    name: 'problems: every page counts them, and their commands are code',
    async run({ defer, open }) {
      const broker = await startBroker([{ topic: 'tiny' }], ['--override', 'message.max.bytes=100']);
      defer(async () => void (await broker.process.stop()));
      const input = 'x'.repeat(200);
      spawnSync(process.execPath, ['dist/pyralog.js', 'produce', 'tiny', '-b', broker.address], { input });
      const tab = await open(broker.url);
      await tab.visit('topics');
      await tab.counts(tab.page.locator('nav [aria-label="1 problem"]'), 1);
      await tab.inspect('problem-count');
      await tab.visit('overview');
      await tab.sees('.problems code', 'pyralog topic alter tiny --set max.message.bytes=');
      await tab.inspect('problem-commands');
    },
  },
  {
    name: 'topics: create, configure, grow and delete, each with its command',
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics');
      await tab.click('Create topic');
      await tab.enter('Name', 'not valid');
      await tab.page.locator('dialog [role=alert]').waitFor();
      await tab.fill('Partitions', '2');
      await tab.enter('Name', 'fresh');
      await tab.sees('.toast', 'pyralog topic create fresh');
      await tab.visit('topics/fresh/settings');
      await tab.click('Edit retention.ms');
      await tab.enter('Value', '2h');
      await tab.click('Continue');
      await tab.sees(tab.rows('Set for this topic'), 'retention.ms 7200000 2 h');
      await tab.visit('topics/fresh/partitions');
      await tab.click('Add partitions');
      await tab.click('Add');
      await tab.counts(tab.rows('Partitions'), 3);
      await tab.visit('topics/fresh/settings');
      await tab.click('Delete topic');
      assert.ok(await tab.page.locator('dialog [type=submit]').isDisabled());
      await tab.enter('Type its name to confirm', 'fresh');
      await tab.sees('.toast', 'pyralog topic delete fresh');
      await tab.fill('Filter topics', 'fresh');
      await tab.sees('.empty', 'No topic matches');
    },
  },
  {
    name: 'groups: lag in records and time, causes of rebalances, and a reset with a preview',
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('groups/shipping');
      await tab.sees('.timeline', 'Rebalance', /shipping-3-\S+ left/);
      await tab.click('Reset offsets');
      await tab.page.locator('dialog .notice.warning').waitFor();
      assert.ok(await tab.page.locator('dialog [type=submit]').isDisabled());
      await tab.visit('groups?q=analytics');
      await tab.sees(tab.rows('Groups'), /orders 0 [\d,]+ \d+ min/);
      await tab.visit('groups/analytics');
      await tab.sees(tab.rows('Partitions').first(), /orders 0 40 \d+ \d+ \d+ min/);
      await tab.click('Reset offsets');
      await tab.sees('dialog', 'rereads 40', 'pyralog group seek analytics');
      await tab.click('Reset');
      await tab.sees(tab.rows('Partitions').first(), /orders 0 0 /);
      await tab.page.getByRole('img', { name: 'Lag over time' }).waitFor();
      await tab.page.getByTitle('Show the first unread record').first().click();
      await tab.sees('.panel', 'Partition 0 · offset 0');
    },
  },
  {
    name: 'groups: consumer, share and streams groups show their members and causes',
    async run({ shop }) {
      const { tab, broker } = await shop();
      const cluster = new Cluster({
        bootstrap: parseBootstrap(broker.address)!,
        clientId: 'modern',
        timeoutMs: 30_000,
      });
      const joining = (groupId: string) => ({ groupId, memberId: 'member-1', memberEpoch: 0 });
      const subscribedTopicNames = ['page-views'];
      const connection = await cluster.coordinator('a-consumer');
      await connection.send(
        { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
        { ...joining('a-consumer'), subscribedTopicNames, rebalanceTimeoutMs: 60_000, topicPartitions: [] },
      );
      await connection.send(
        { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse },
        { ...joining('a-share'), subscribedTopicNames },
      );
      await connection.send(
        { request: StreamsGroupHeartbeatRequest, response: StreamsGroupHeartbeatResponse },
        {
          ...joining('a-streams'),
          endpointInformationEpoch: 0,
          ...joiningStreams('page-views', 'a-streams'),
        },
      );
      await cluster.close();
      await tab.visit('groups');
      for (const type of ['consumer', 'share', 'streams'])
        await tab.sees(tab.rows('Groups'), new RegExp(`a-${type} (?!Dead|Empty)\\w+ ${type}`));
      for (const type of ['consumer', 'share', 'streams']) {
        await tab.visit(`groups/a-${type}`);
        await tab.sees('main', `a-${type}`, 'Members 1', 'modern', 'Behind unknown', 'member-1 joined');
      }
    },
  },
  {
    name: 'clients, schemas and overview: writers, a rejected record, a difference, an open transaction',
    async run({ shop }) {
      const { tab, broker } = await shop();
      await tab.visit('topics/orders/clients');
      await tab.sees(tab.rows('Writers'), 'checkout');
      await tab.sees(tab.rows('Readers'), 'shipping-1');
      await tab.visit('clients?q=mailer');
      await tab.rows('Clients').click();
      await tab.sees(
        '.panel',
        'MESSAGE_TOO_LARGE',
        'Records rejected',
        /2,?048/,
        `Told to use ${broker.address}`,
      );
      await tab.page.keyboard.press('Control+k');
      await tab.fill('Name', 'payments-v');
      await tab.sees('dialog [aria-current]', 'payments-value');
      await tab.page.keyboard.press('Enter');
      await tab.sees('.diff ins', 'currency');
      await tab.page.keyboard.type('go');
      await tab.sees(tab.rows('Open transactions'), 'ledger-1', 'ledger-0');
      await tab.page.getByRole('img', { name: 'Bytes in over time' }).waitFor();
    },
  },
  {
    name: 'markup and bidirectional characters appear as text in every field',
    seed: [
      { topic: 'markup', key: MARKUP, value: { [MARKUP]: MARKUP }, headers: { [MARKUP]: MARKUP } },
      {
        topic: 'markup-changes',
        key: MARKUP,
        value: { op: 'c', source: { table: MARKUP }, after: { [MARKUP]: MARKUP } },
      },
      { group: MARKUP, topic: 'markup', partition: 0, offset: 0 },
      { subject: MARKUP, schema: { type: 'enum', name: 'E', symbols: ['A'], doc: MARKUP } },
    ],
    async run({ shop }) {
      const { tab, broker } = await shop();
      const producer = broker.client(MARKUP).producer({ ...producerOptions, transactionalId: MARKUP });
      await producer.connect();
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'markup', messages: [{ value: MARKUP }] });
      const rejected = broker.client(MARKUP).producer(producerOptions);
      await rejected.connect();
      await assert.rejects(rejected.send({ topic: 'emails', messages: [{ value: 'x'.repeat(5000) }] }));
      await rejected.disconnect();
      const name = encodeURIComponent(MARKUP);
      const places = [
        [
          'topics/markup?record=markup:0:0',
          '.table',
          '[aria-label=Key]',
          '[aria-label=Value]',
          '[aria-label=Headers]',
        ],
        ['topics/markup?view=fields', 'thead'],
        ['topics/markup/clients', '[aria-label=Writers]', '.table[aria-label=Groups]'],
        ['groups', '.table'],
        [`groups/${name}`, 'h1'],
        ['schemas', '.table'],
        [`schemas/${name}`, 'h1', '.diff'],
        ['clients?q=img', '.table'],
        [`clients?client=${name},User:ANONYMOUS,127.0.0.1`, '.panel h2'],
        ['events?kind=records-rejected', '.timeline'],
        ['topics/markup-changes?record=markup-changes:0:0', '.table', '[aria-label=Change]'],
        ['overview', '[aria-label="Open transactions"]', '.problems'],
      ];
      for (const [path, ...selectors] of places) {
        await tab.visit(path!);
        for (const selector of selectors) await tab.sees(selector, SHOWN);
        assert.equal(await tab.page.locator('main img').count(), 0);
        assert.doesNotMatch((await tab.page.locator('body').allInnerTexts()).join(), /\u202e/);
      }
      await transaction.abort();
      await producer.disconnect();
    },
  },
  {
    name: 'topics: a compacted topic says how it can be emptied',
    isSlow: true,
    seed: [
      { topic: 'table', configs: { 'cleanup.policy': 'compact' } },
      { topic: 'table', key: 'k', value: 'v' },
    ],
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/table/settings');
      await tab.page.getByRole('button', { name: 'Empty topic' }).click({ force: true });
      await tab.sees('.toast', 'cleanup.policy must include delete');
      await tab.click('Edit cleanup.policy');
      await tab.enter('Value', 'compact,delete');
      await tab.click('Continue');
      await tab.sees(tab.rows('Set for this topic'), 'compact,delete');
      await tab.click('Empty topic');
      await tab.enter('Type its name to confirm', 'table');
      await tab.sees('.toast', 'Deleted all records of table');
    },
  },
  {
    name: 'layout: no line of a hex dump wraps',
    isSlow: true,
    seed: [{ topic: 'binary', valueBase64: Buffer.alloc(160, 0xff).toString('base64') }],
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics/binary?record=binary:0:0');
      const dump = tab.page.locator('.hex');
      await dump.waitFor();
      for (const [width, lines] of [
        [800, 20],
        [1280, 20],
        [1920, 10],
      ] as const) {
        await tab.page.setViewportSize({ width, height: 700 });
        assert.equal((await dump.allInnerTexts()).join().split('\n').length, lines);
        assert.equal(Math.floor((await dump.boundingBox())!.height / 19), lines);
      }
    },
  },
  {
    name: 'layout: long topics and keys leave room for the value at 800 pixels, and a lag in time is not cut',
    isSlow: true,
    seed: [
      {
        topic: LONG_TOPIC,
        key: '0b9f6c1e-52d7-4a38-9c41-7e2d8f03a6b5',
        value: 'pallet',
        timestamp: Date.now() - 22.5 * 3_600_000,
      },
      { group: 'warehouse', topic: LONG_TOPIC, partition: 0, offset: 0 },
    ],
    async run({ shop }) {
      const { tab } = await shop();
      await tab.page.setViewportSize({ width: 800, height: 700 });
      await tab.visit('search?q=pallet');
      const { x, width } = (await tab.page.getByRole('cell', { name: 'pallet' }).boundingBox())!;
      assert.ok(width >= 200 && x + width <= 800, `the value has ${width} pixels from ${x}`);
      await tab.visit('groups/warehouse');
      const behind = tab.page.getByRole('cell', { name: /22 h \d+ min/ });
      assert.equal(await behind.evaluate((cell) => cell.scrollWidth - cell.clientWidth), 0);
    },
  },
  {
    name: 'layout: a long schema opens at its first difference',
    isSlow: true,
    seed: [30, 31].map((length, at) => ({
      subject: 'long-value',
      id: 100 + at,
      version: 1 + at,
      schema: {
        type: 'record',
        name: 'Long',
        fields: Array.from({ length }, (_, field) => ({ name: `f${field}`, type: 'int', default: 0 })),
      },
    })),
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('schemas/long-value');
      const { y, height } = (await tab.page.locator('.diff ins', { hasText: 'f30' }).boundingBox())!;
      assert.ok(y > 0 && y + height <= 700, `the new field is at ${y}`);
    },
  },
  accessibility('a record and its dialog have', SCREENS.slice(0, 1), 'light', 1280),
  accessibility('every screen has', SCREENS, 'light', 1280),
  accessibility('every screen has', SCREENS, 'dark', 800),
];
