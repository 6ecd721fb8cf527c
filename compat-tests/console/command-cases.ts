/** Each command that the console shows is pasted, and must do to a twin broker what its button has done. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { waitUntil } from '../../tests/support/wait';
import { type ConsoleBroker, startBroker, type Tab, temporaryFolder } from './browser';
import type { Case, Context } from './case';
import { ACCESS, CHANGES, type Change, prepare, SEED } from './every-change-cases';
import { Checklist, paste, shownCommand } from './paste';
import { chooseFile, clientOf } from './write-cases';

const MONTH_MS = 30 * 86_400_000;
const OLD_RECORD = { value: 'old', timestamp: Date.now() - MONTH_MS };

/** With the file that the command reads in place of the form's field. */
type Pasted = readonly [...Change, input?: string];

const select = (name: string, value: string) => (tab: Tab) =>
  tab.page.locator(`dialog [name=${name}]`).selectOption(value);
const tick = (name: string) => (tab: Tab) => tab.page.locator(`dialog [name=${name}]`).check();

const oldUpload = (topic: string, choice: string): Pasted => [
  `topics/${topic}`,
  ['Produce', 'From a file', (tab) => chooseFile(tab, [OLD_RECORD]), 'Send', select('expiry', choice)],
  'Send',
  'Wrote 1 record',
  JSON.stringify(OLD_RECORD),
];

/** By the message of a change. */
const INPUTS: Readonly<Record<string, readonly string[]>> = {
  'Wrote 1 record': ['{"value":"b"}'],
  'version 1 of s': ['"int"'],
  'version 2 of s': ['"long"'],
  'password of u': ['p', 'q'],
};

/** Options that the plain changes do not reach. */
const VARIANTS: readonly Pasted[] = [
  oldUpload('expiring', 'expire'),
  oldUpload('keeping', 'keep'),
  [
    'topics',
    ['Create topic', ['Name', 'set'], ['Partitions', '3'], ['Settings', 'cleanup.policy=compact,delete']],
    'Create',
    'Created set',
  ],
  [
    'access',
    [
      'Add ACL',
      ['Principal', "User:CN=o'hara, O=x"],
      ['Name', '-t'],
      select('resourceType', 'GROUP'),
      select('permission', 'DENY'),
      select('patternType', 'PREFIXED'),
      tick('READ'),
      tick('DESCRIBE'),
    ],
    'Add',
    'Added',
  ],
  [
    'access',
    ['Add ACL', ['Principal', 'User:*'], select('resourceType', 'CLUSTER'), tick('IDEMPOTENT_WRITE')],
    'Add',
    'Added',
  ],
  [
    'access',
    [
      (tab) =>
        tab.page
          .getByRole('button', { name: /^Remove deny/ })
          .first()
          .click(),
    ],
    'Remove',
    'Removed',
  ],
  ['access/quotas', ['Add quota', ['Value', '1MB']], 'Save', 'Set '],
  [
    'settings?q=log.cleanup.policy',
    ['Edit log.cleanup.policy', ['Value', 'delete,compact'], select('scope', 'this broker'), 'Save'],
    'Continue',
    'Changed log.cleanup.policy',
  ],
];

/** All that the console can change, without what differs between two brokers anyway. */
async function stateOf(broker: ConsoleBroker): Promise<object> {
  const api = clientOf(broker);
  const state: Record<string, unknown> = {};
  for (const { topic, isInternal } of (await api.call('topics', {})).topics) {
    if (isInternal || topic.startsWith('_')) continue;
    const { configs, partitions } = await api.call('topic', { topic });
    const { records } = await api.call('records', { topic });
    state[`topic ${topic}`] = [
      partitions.length,
      configs!.flatMap(({ isDefault, name, value }) => (isDefault ? [] : `${name}=${value}`)),
      records.map(({ headers, key, offset, value }) => [offset, key, value, headers]),
    ];
  }
  for (const { group } of (await api.call('groups', {})).groups)
    state[`group ${group}`] = (await api.call('group', { group })).partitions.map(({ offset }) => offset);
  for (const { subject } of (await api.call('subjects', {})).subjects)
    state[`subject ${subject}`] = await api.call('subject', { subject });
  const { settings } = await api.call('settings', {});
  const { movedMs, ...tests } = (await api.call('session', {})).tests!;
  return {
    ...state,
    acls: (await api.call('acls', {})).acls.map((acl) => JSON.stringify(acl)).sort(),
    users: await api.call('users', {}),
    quotas: await api.call('quotas', {}),
    settings: settings.filter(({ source }) => source.startsWith('DYNAMIC')),
    // The clocks are frozen at different moments.
    tests: { ...tests, movedMinutes: Math.round(movedMs / 60_000 + 0.1) || 0 },
    snapshots: (await api.call('test', { command: 'snapshots', args: {} })).result,
  };
}

/** One broker gets the clicks, and the other the commands. */
class Twins {
  readonly folder = temporaryFolder();

  private constructor(
    readonly clicked: ConsoleBroker,
    readonly pasted: ConsoleBroker,
    private readonly ports: ReadonlyMap<string, string>,
    private readonly checklist: Checklist,
  ) {}

  static async start(checklist: Checklist): Promise<Twins> {
    const seed = [...SEED, { topic: 'expiring' }, { topic: 'keeping' }];
    const start = () => startBroker(seed, ['--test-controls', '--registry-port', '0', ...ACCESS]);
    const portsOf = async (broker: ConsoleBroker): Promise<string[]> => [
      broker.address.split(':').at(-1)!,
      new URL(broker.url).port,
      `${(await clientOf(broker).call('overview', {})).connect.registry}`,
    ];
    const [clicked, pasted] = [await start(), await start()];
    const [from, to] = [await portsOf(clicked), await portsOf(pasted)];
    return new Twins(clicked, pasted, new Map(from.map((port, at) => [port, to[at]!])), checklist);
  }

  /** @param input  Of the file that the command names, or what is typed at its prompt for a password. */
  async repeat(command: string, input = ''): Promise<void> {
    for (const name of ['FILE', 'FILE.avsc', 'FILE.json']) writeFileSync(join(this.folder, name), input);
    const moved = this.checklist
      .tick(command)
      .replace(/(?<=:)\d+\b/g, (port) => this.ports.get(port) ?? port);
    assert.notEqual(moved, command, `The command has no address: ${command}`);
    await paste(
      /^pyralog user (?:add|password)/.test(moved) ? `${moved} --password-file FILE` : moved,
      this.folder,
    );
    const states = () => Promise.all([stateOf(this.pasted), stateOf(this.clicked)]);
    await waitUntil(command, async () => isDeepStrictEqual(...(await states())), { timeoutMs: 10_000 }).catch(
      async () =>
        assert.deepEqual(...(await states()), `After ${command}: ${JSON.stringify(await states())}`),
    );
  }
}

async function pasteDialogs(twins: Twins, tab: Tab): Promise<void> {
  const inputs = new Map(Object.entries(INPUTS).map(([message, texts]) => [message, texts.values()]));
  const plain = CHANGES.map((change): Pasted => [...change, inputs.get(change[3])?.next().value ?? '']);
  for (const [path, steps, button, message, input] of [...plain, ...VARIANTS]) {
    await prepare(tab, path, steps);
    await tab.click(button);
    await twins.repeat(await shownCommand(tab, message), input);
  }
  assert.ok(existsSync(join(twins.folder, 'recording.jsonl')), 'The command has not saved the recording.');
  // The two brokers check their retention at different times.
  for (const broker of [twins.clicked, twins.pasted]) {
    await clientOf(broker).call('test', { command: 'apply-retention', args: {} });
    const recordsOf = (topic: string) => paste(`pyralog consume ${topic} -e -b ${broker.address}`);
    assert.deepEqual([await recordsOf('expiring'), await recordsOf('keeping')], ['', 'old\n']);
  }
}

async function pasteSchemaChanges(twins: Twins): Promise<void> {
  const [api, subject] = [clientOf(twins.clicked), 'whole'];
  const register = async (request: Parameters<typeof api.call<'subject/register'>>[1]) =>
    twins.repeat((await api.call('subject/register', request)).command, request.schema);
  await register({ subject: 'part', type: 'AVRO', schema: '{"type":"enum","name":"Part","symbols":["A"]}' });
  const references = [{ name: 'Part', subject: 'part', version: 1 }];
  await register({ subject, type: 'AVRO', schema: '{"type":"array","items":"Part"}', references });
  await twins.repeat((await api.call('subject/configure', { subject, compatibility: 'NONE' })).command);
  await register({ subject, type: 'JSON', schema: '{"type":"string"}' });
  await twins.repeat((await api.call('subject/configure', { subject, compatibility: null })).command);
}

async function pasteRestart(twins: Twins, tab: Tab): Promise<void> {
  for (const broker of [twins.clicked, twins.pasted]) {
    const api = clientOf(broker);
    const { result } = await api.call('test', { command: 'fault', args: { disk: 'failing' } });
    await api.call('produce', { topic: 'read', key: null, value: null, headers: [] }).catch(() => {});
    await waitUntil('the failure', async () => (await api.call('session', {})).tests!.failedNodes.length > 0);
    await api.call('test', { command: 'remove-fault', args: { id: result.id } });
  }
  await tab.visit('tests');
  await tab.page.getByRole('button', { name: /^Restart broker/ }).click();
  await twins.repeat(await shownCommand(tab, 'Restarted broker'));
}

/** The commands that screens suggest where they have nothing to show, or that print what they show. */
async function pasteSuggestions({ open }: Context, checklist: Checklist): Promise<void> {
  const [bare, folder] = [await startBroker([]), temporaryFolder()];
  const shownAt = async (tab: Tab, path: string, text: string): Promise<string> => {
    await tab.visit(path);
    return checklist.tick(await tab.page.locator('main .command code', { hasText: text }).innerText());
  };
  let tab = await open(bare.url);
  assert.match(await paste(await shownAt(tab, 'mirrors', 'mirror')), /pyralog mirror/);
  const firstRecords = [await shownAt(tab, 'topics', 'pyralog'), await shownAt(tab, 'topics', 'kcat')];
  for (const command of firstRecords) await paste(command);
  const consume = (await shownAt(tab, 'groups', 'consume')).replace('TOPIC', 'greetings');
  assert.equal(await paste(`${consume} -e`), 'hello\nhello\n');
  await tab.sees(tab.rows('Groups'), 'my-group');

  const flags: string[] = [];
  for (const path of ['schemas', 'access', 'tests'])
    flags.push(...(await shownAt(tab, path, 'pyralog start')).split(' ').slice(2));
  // The test's own port and user take the place of the examples.
  const own = flags.map((flag) => flag.replace('8081', '0').replace('User:admin', 'User:ANONYMOUS'));
  const broker = await startBroker([{ topic: 'empty' }, { topic: 'rows', key: 'k', value: { n: 1 } }], own);
  tab = await open(broker.url);
  await tab.visit('tests');
  await tab.sees('main', 'A snapshot saves');
  await paste(await shownAt(tab, 'topics/empty', 'produce'));
  await tab.sees(tab.rows(), 'hello');
  writeFileSync(join(folder, 'order.avsc'), '"int"');
  await paste(await shownAt(tab, 'schemas', 'schema add'), folder);
  await tab.sees('main .table', 'orders-value');
  const question = 'principal=User:u&host=127.0.0.1&resourceType=TOPIC&name=rows&operation=READ';
  await paste(await shownAt(tab, `access/check?${question}`, 'acl add'));
  await tab.sees('main', 'Allowed.');
  const { page } = (await clientOf(broker).stream('rows', { topic: 'rows' })).at(-1)!;
  assert.match(await paste(checklist.tick(page!.command)), /\bk\b.*\b1\b/);
  await clientOf(broker).call('topic/alter', { topic: 'rows', configs: { 'max.message.bytes': '3000000' } });
  await paste(`head -c 1100000 /dev/zero | tr '\\0' x | pyralog produce rows -b ${broker.address}`);
  const whole = await paste(await shownAt(tab, 'topics/rows?record=rows:0:1', 'consume'));
  assert.equal(JSON.parse(whole).value.length, 1_100_000);
}

export const commandCases: readonly Case[] = [
  {
    name: 'commands: each one that the console shows does what its button does when it is pasted',
    isSlow: true,
    timeoutMs: 600_000,
    programs: ['curl', 'kcat'],
    async run(context) {
      const checklist = new Checklist('others');
      const twins = await Twins.start(checklist);
      const tab = await context.open(twins.clicked.url);
      await pasteDialogs(twins, tab);
      await pasteSchemaChanges(twins);
      await pasteRestart(twins, tab);
      await pasteSuggestions(context, checklist);
      checklist.assertComplete();
    },
  },
];
