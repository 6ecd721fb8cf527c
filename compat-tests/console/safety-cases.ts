/** Clicks that delete data or lock users out, and views that could look current when they are not. */
import assert from 'node:assert/strict';
import { startBrokerProcess } from '../../tests/support/broker-process';
import { runOk } from '../process';
import { overrides, startBroker, type Tab } from './browser';
import type { Case } from './case';

const RECORDS = [{ topic: 't', value: 'precious' }];

async function produce(tab: Tab, value: string): Promise<void> {
  await tab.visit('topics/t');
  await tab.click('Produce');
  await tab.fill('Value', value);
  await tab.click('Send');
}

export async function logIn(tab: Tab, user: string, password: string): Promise<void> {
  await tab.fill('User', user);
  await tab.enter('Password', password);
  await tab.sees('.about', `User:${user}`);
}

export const safetyCases: readonly Case[] = [
  {
    name: 'safety: the clock, a snapshot and a lower retention ask first, and real time keeps the data',
    async run({ open }) {
      const tab = await open((await startBroker(RECORDS, ['--test-controls'])).url);
      await tab.visit('tests');
      await tab.click('+7d');
      await tab.sees('dialog', 'may be deleted for good');
      await tab.click('Cancel');
      await tab.click('Freeze');
      await tab.click('+1h');
      await tab.click('Advance');
      await tab.click('Start recording');
      await tab.sees(
        'main',
        'the clock is frozen',
        /the clock is (?:1 h|59 min)/,
        'requests are being recorded',
      );
      await tab.inspect('tests');
      await tab.click('Return to real time');
      await tab.sees('main', 'Test controls: requests are being recorded.');

      await tab.click('Save snapshot');
      await tab.enter('Name', 'one');
      await tab.sees(tab.rows('Snapshots'), 'one');
      await tab.click('Save snapshot');
      await tab.enter('Name', 'one');
      await tab.sees('dialog', 'This replaces the snapshot one.');
      await tab.click('Continue');
      await tab.counts(tab.page.locator('dialog'), 0);

      await tab.visit('topics/t/settings?q=retention');
      await tab.click('Edit retention.ms');
      await tab.enter('Value', '1s');
      await tab.sees('dialog', 'Data beyond 1 s will be deleted for good.');
      await tab.inspect('lower-retention');
      await tab.click('Back');
      await tab.enter('Value', '30d');
      await tab.sees('.toast', 'retention.ms=2592000000');
      await tab.visit('topics/t');
      await tab.sees(tab.rows(), 'precious');
    },
  },
  {
    name: 'safety: the last administrator stays, and a login outlasts a moved clock and says why it ends',
    async run({ open }) {
      const broker = await startBroker(RECORDS, [
        '--test-controls',
        ...overrides(
          'listeners=SASL_PLAINTEXT://127.0.0.1:0',
          'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256',
          'listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_first="f";',
          'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
          'super.users=User:first;User:admin',
        ),
      ]);
      const tab = await open(broker.url);
      const setPassword = async (password: string): Promise<void> => {
        await tab.fill('Password', password);
        await tab.enter('Repeat it', password);
      };
      await tab.visit('access/users');
      await logIn(tab, 'first', 'f');
      await tab.click('Add user');
      await tab.fill('User', 'admin');
      await setPassword('one');
      await tab.sees(tab.rows('users'), 'admin');
      await tab.click('Log out');
      await logIn(tab, 'admin', 'one');
      await tab.page.getByRole('button', { name: 'Remove admin' }).click({ force: true });
      await tab.sees('.toast', 'Only another administrator can remove this user');
      await tab.visit('tests');
      await tab.click('+1d');
      await tab.click('Advance');
      await tab.sees('main', /the clock is (?:1 d|23 h)/);
      await tab.visit('access/users');
      await tab.click('Edit admin');
      await setPassword('two');
      await tab.sees('.login', 'your password was changed');
      await logIn(tab, 'first', 'f');
      assert.equal(await tab.page.locator('.toast').count(), 0);
    },
  },
  {
    name: 'staleness: a failed disk is shown until its broker restarts',
    async run({ open }) {
      const tab = await open((await startBroker(RECORDS, ['--test-controls'])).url);
      await tab.visit('tests');
      await tab.click('Inject fault');
      await tab.choose('Fault', 'Failing disk');
      await tab.click('Inject');
      await tab.sees('main', '1 fault is active');
      await produce(tab, 'lost');
      await tab.sees('main', 'the disk of broker 1 has failed');
      await tab.discard();
      await tab.visit('tests');
      await tab.click('Restart broker 1');
      await tab.sees('.toast', 'remove fault 1 first');
      await tab.click('Remove fault 1');
      await tab.sees('main', 'No faults', 'it needs a restart');
      await tab.inspect('failed-disk');
      await tab.click('Restart broker 1');
      await tab.sees('main', /^(?!.*has failed).*No faults/);
      await produce(tab, 'again');
      await tab.sees(tab.rows(), 'again', 'precious');
    },
  },
  {
    name: 'staleness: an open topic follows when it is emptied and grows',
    async run({ open }) {
      const broker = await startBroker([{ topic: 't', partitions: 2 }, ...RECORDS]);
      const pyralog = (...args: string[]) =>
        runOk(process.execPath, ['dist/pyralog.js', ...args, '-b', broker.address]);
      const tab = await open(broker.url);
      await tab.visit('topics/t');
      await tab.sees(tab.rows(), 'precious');
      await pyralog('topic', 'trim', 't', '--to', 'end');
      await pyralog('topic', 'add-partitions', 't', '--total', '4');
      await tab.sees('main', 'The records were deleted');
      await tab.counts(tab.page.getByLabel('Partition', { exact: true }).locator('option'), 5);
    },
  },
  {
    name: 'staleness: a schema has one current verdict, and a deleted version is not replaced',
    async run({ open }) {
      const schema = (type: string) =>
        JSON.stringify({ type: 'record', name: 'R', fields: [{ name: 'a', type }] });
      const broker = await startBroker([{ subject: 's', schema: schema('int') }], ['--registry-port', '0']);
      const tab = await open(broker.url);
      const notices = tab.page.locator('dialog .notice');
      const check = async (text: string, ...expected: (string | RegExp)[]): Promise<void> => {
        await tab.page.locator('[name=schema]').fill(text);
        await tab.click('Check compatibility');
        await tab.sees(notices, ...expected);
        await tab.counts(notices, 1);
      };
      await tab.visit('schemas/s?version=7');
      await tab.sees('main', 'This subject has no version 7', 'BACKWARD (default)');
      await tab.click('Set compatibility');
      await tab.click('Save');
      await tab.sees('.toast', "is now the registry's default");
      await tab.click('New version');
      await check('{"type":', /^(?!.*compatible).*Invalid/);
      await check(schema('string'), /^It is not compatible\. TYPE_MISMATCH: [^{]*$/);
      await tab.inspect('incompatible');
      await tab.click('Register');
      await tab.sees(notices, /^Schema being registered is incompatible[^{]*$/);
      await check(schema('long'), 'It is compatible.');
      await tab.choose('Type', 'Protobuf');
      await tab.counts(notices, 0);
    },
  },
  {
    name: 'topics: a new topic takes units in its settings, and says how many replicas it has',
    async run({ shop }) {
      const { tab } = await shop();
      await tab.visit('topics');
      await tab.click('Create topic');
      await tab.fill('Name', 'fitted');
      await tab.fill('Replicas', '3');
      await tab.page.locator('[name=configs]').fill('retention.ms=1d\nretention.bytes=1GB');
      await tab.click('Create');
      await tab.click('Continue');
      await tab.sees(
        '.toast',
        'It has 1 replica instead of 3',
        'retention.ms=86400000',
        'retention.bytes=1000000000',
      );
    },
  },
  {
    name: "overview: the demo's slow group lags and grows, and leads to its client",
    isSlow: true,
    async run({ defer, open }) {
      const demo = await startBrokerProcess({ args: ['--demo', '--port', '0', '--admin-port', '0'] });
      defer(async () => void (await demo.kill()));
      const tab = await open(`http://localhost:${await demo.adminPort()}/`);
      await tab.visit('overview');
      await tab.sees(tab.rows('Groups that lag most').first(), /^billing Stable \d+ .* growing by/);
      await tab.inspect('lagging-groups');
      await tab.click('What uses the disk?');
      await tab.sees('dialog', /^(?!.*\d bytes).*iB of .*iB are free.*orders takes [\d.]+ KiB/);
      await tab.click('Close');
      await tab.page.getByRole('link', { name: 'billing' }).first().click();
      await tab.page.getByRole('link', { name: 'demo-billing' }).first().click();
      await tab.sees(tab.rows('Clients'), 'demo-billing');
    },
  },
];
