/** Every dialog and button that changes something, over a connection that is slow, breaks or hangs. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { Worker } from '../connect/worker';
import { fetchJars } from '../jvm';
import { type ConsoleBroker, overrides, startBroker, type Tab, temporaryFolder } from './browser';
import type { Case, Context } from './case';
import { ANY_CHANGE, Link } from './link';
import { chooseFile } from './write-cases';

const CONNECTIONS = ['slow', 'broken', 'hanging'] as const;
const LATE_MS = 5000;
const TIMEOUT_MS_MAX = 125_000;

/** Clicks a button, fills in the field with a label, or does something else. */
type Step = string | readonly [label: string, text: string] | ((tab: Tab) => Promise<unknown>);

/** The broker makes each change whatever happens to its response, so the next one can rely on it. */
export type Change = readonly [path: string, steps: readonly Step[], button: string, message: string];

const named = (name: string): Step => ['Type its name to confirm', name];
const schema =
  (text: string): Step =>
  (tab) =>
    tab.page.locator('[name=schema]').fill(text);
const first =
  (name: RegExp): Step =>
  (tab) =>
    tab.page.getByRole('button', { name }).first().click();

export const SEED = [
  { topic: 'read', value: 'a' },
  { group: 'g', topic: 'read', partition: 0, offset: 1 },
];
export const ACCESS = overrides(
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
);
const [TOPIC_SETTING, SETTING] = ['topics/t/settings?q=segment.ms', 'settings?q=message.max.bytes'];

export const CHANGES: readonly Change[] = [
  ['topics', ['Create topic', ['Name', 't']], 'Create', 'Created t'],
  ['topics/t', ['Produce', ['Value', 'a']], 'Send', 'Wrote offset 0 '],
  ['topics/t?record=t:0:0', ['Edit and resend'], 'Send', 'Wrote offset 1 '],
  [
    'topics/t',
    ['Produce', 'From a file', (tab) => chooseFile(tab, [{ value: 'b' }])],
    'Send',
    'Wrote 1 record',
  ],
  ['topics/t/partitions', ['Add partitions'], 'Add', 't now has 2 partitions'],
  [TOPIC_SETTING, ['Edit segment.ms', ['Value', '1d']], 'Save', 'Changed segment.ms'],
  [
    TOPIC_SETTING,
    [(tab) => tab.sees('main', '86400000'), 'Edit segment.ms'],
    'Use the default',
    'Reset segment.ms',
  ],
  [TOPIC_SETTING, ['Empty topic', named('t')], 'Delete all records', 'Deleted all records of t'],
  [TOPIC_SETTING, ['Delete topic', named('t')], 'Delete topic', 'Deleted t'],
  ['groups/g', ['Reset offsets'], 'Reset', 'Reset the offsets of g'],
  ['groups/g', ['Delete'], 'Delete group', 'Deleted the group g'],
  ['schemas', ['Register schema', ['Subject', 's'], schema('"int"')], 'Register', 'version 1 of s'],
  ['schemas/s', ['New version', schema('"long"')], 'Register', 'version 2 of s'],
  ['schemas/s', ['Set compatibility', (tab) => tab.choose('Level', 'NONE')], 'Save', 'is now NONE'],
  ['schemas/s?version=2', ['Delete version'], 'Delete', 'Deleted version 2 of s'],
  ['schemas/s', ['Delete subject', named('s')], 'Delete', 'Deleted s'],
  [
    'access',
    ['Add ACL', ['Principal', 'User:u'], ['Name', 't'], (tab) => tab.page.locator('[name=READ]').check()],
    'Add',
    'Added the ACL',
  ],
  ['access', [first(/^Remove allow/)], 'Remove', 'Removed the ACL'],
  [
    'access/users',
    ['Add user', ['User', 'u'], ['Password', 'p'], ['Repeat it', 'p']],
    'Save',
    'password of u',
  ],
  ['access/users', ['Edit u', ['Password', 'q'], ['Repeat it', 'q']], 'Save', 'password of u'],
  ['access/users', ['Remove u'], 'Remove', 'Removed the user'],
  ['access/quotas', ['Add quota', ['Name of the user', 'u'], ['Value', '1000']], 'Save', 'Set '],
  ['access/quotas', [first(/^Edit /), ['Value', '2000']], 'Save', 'Set '],
  ['access/quotas', [first(/^Remove /)], 'Remove', 'Removed the quota'],
  [SETTING, ['Edit message.max.bytes', ['Value', '2MB']], 'Save', 'Changed message.max.bytes'],
  [
    SETTING,
    [(tab) => tab.sees('main', '2000000'), 'Edit message.max.bytes'],
    'Remove the value for all brokers',
    'Reset message.max.bytes',
  ],
  ['tests', [], 'Freeze', 'Froze the clock'],
  ['tests', [], 'Resume', 'The clock runs again'],
  ['tests', ['+1m'], 'Advance', 'Advanced the clock by 1m'],
  ['tests', ['Advance…', ['Duration', '90s']], 'Advance', 'Advanced the clock by 90s'],
  ['tests', [], 'Return to real time', 'real time again'],
  ['tests', ['Inject fault', ['Group', 'none']], 'Inject', 'Injected a fault'],
  ['tests', [], 'Remove fault 1', 'Removed fault 1'],
  ['tests', [], 'Start recording', 'Recording requests'],
  ['tests', [], 'Stop and download', 'Saved '],
  [
    'tests',
    [(tab) => tab.sees('main', 'A snapshot saves'), 'Save snapshot', ['Name', 'n']],
    'Save',
    'Saved n',
  ],
  ['tests', ['Restore n'], 'Restore', 'Restored n'],
  ['tests', ['Reset broker'], 'Delete all data', 'Reset the broker'],
];

function connectorChanges(name: string, file: string): Change[] {
  const path = `connectors/${name}`;
  const settings = (topic: string): Step => [
    'Settings as JSON',
    JSON.stringify({ name, 'connector.class': 'FileStreamSource', file, topic }),
  ];
  const runs: Step = (tab) => tab.sees('.header', 'RUNNING');
  return [
    ['connectors', ['Create connector', settings('a')], 'Create', `Created connector ${name}`],
    [path, [runs], 'Pause', 'will pause'],
    [path, [], 'Resume', 'will resume'],
    [path, [runs], 'Restart', 'will restart'],
    [path, [runs, 'Edit', settings('b')], 'Save', 'Saved the settings'],
    [path, [runs, 'Snapshot again', named(name)], 'Snapshot again', 'new snapshot'],
    [path, ['Delete', named(name)], 'Delete', 'Deleted connector'],
  ];
}

export async function prepare(tab: Tab, path: string, steps: readonly Step[]): Promise<void> {
  await tab.visit(path);
  for (const step of steps)
    await (typeof step === 'string'
      ? tab.click(step)
      : typeof step === 'function'
        ? step(tab)
        : tab.fill(...step));
}

async function tryAll(
  { defer, open }: Context,
  broker: ConsoleBroker,
  connection: (typeof CONNECTIONS)[number],
  changes: readonly Change[],
): Promise<void> {
  const link = await Link.to(broker.url);
  defer(() => link.close());
  const tab = await open(link.url);
  const { clock } = tab.page;
  const loggedCount = (): number => broker.process.log().split('used the console').length;
  await clock.install();
  for (const [path, steps, button, message] of changes) {
    await prepare(tab, path, steps);
    const hasDialog = (await tab.page.locator('dialog').count()) > 0;
    const [where, before] = [hasDialog ? 'dialog' : '.toast', loggedCount()];
    link.inject(connection === 'broken' ? 'break' : 'hold', ANY_CHANGE);
    await tab.click(button);
    await waitUntil(`the response for "${message}"`, () => link.hits > 0, {
      state: () => tab.page.locator(where).allInnerTexts(),
    });
    if (connection !== 'broken') {
      await clock.fastForward(LATE_MS);
      await tab.sees(where, 'Still waiting for the broker');
      // An impatient second click must send nothing.
      if (hasDialog) await tab.click(button);
    }
    if (connection === 'hanging') await clock.fastForward(TIMEOUT_MS_MAX);
    if (connection !== 'slow')
      await tab.sees(where, /may have been .*(?:Check before you try again|nothing is written twice)/);
    link.release();
    if (connection === 'slow') await tab.sees('.toast', message);
    if (connection === 'slow' || !hasDialog) await tab.click('Dismiss');
    else {
      await tab.click('Cancel');
      if (await tab.page.getByRole('button', { name: 'Discard' }).isVisible()) await tab.click('Discard');
    }
    await tab.counts(tab.page.locator('dialog, .toast'), 0);
    assert.equal(loggedCount() - before, 1, `The changes that the broker logged for "${message}"`);
  }
}

export const everyChangeCases: readonly Case[] = [
  ...CONNECTIONS.map(
    (connection): Case => ({
      name: `every change over a ${connection} connection is made once, and is reported as made or in doubt`,
      isSlow: true,
      timeoutMs: 600_000,
      async run(context) {
        await tryAll(
          context,
          await startBroker(SEED, ['--test-controls', '--registry-port', '0', ...ACCESS]),
          connection,
          CHANGES,
        );
      },
    }),
  ),
  {
    name: 'Connect: every change of a connector is made once over a slow, broken or hanging connection',
    isSlow: true,
    timeoutMs: 600_000,
    programs: ['java', 'mvn'],
    async run(context) {
      await fetchJars('connect');
      const [port, file] = [await freePort(), join(temporaryFolder(), 'lines')];
      writeFileSync(file, 'a\n');
      const broker = await startBroker([], overrides(`console.connect.url=http://127.0.0.1:${port}`));
      const worker = new Worker(broker.address, 'files');
      context.defer(() => worker.dispose());
      await worker.start(port);
      for (const connection of CONNECTIONS)
        await tryAll(context, broker, connection, connectorChanges(connection, file));
    },
  },
];
