// What the tools print and how they end, as Kafka's own do: the scripts are recorded with those.
import type { EventEmitter } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Terminal } from '../../../../src/cli/kafka-tools/shell/terminal';
import { runNamed } from '../../../../src/cli/kafka-tools/tools';
import { Broker } from '../../../../src/embedded';
import { recordedPart, replay, runOwn } from '../../../support/tool-script';

let broker: Broker;
beforeAll(async () => {
  broker = await Broker.start({ config: { 'replication.factor.clamp': 'false' } });
});
afterAll(() => broker.stop());

const folder = join(__dirname, 'testdata');

/** As long as those that the recorded lines are laid out for. */
const prefixOf = (file: string): string =>
  `compat-tools-${file.replace('.txt', '').slice(-8).padStart(8, '0')}-theirs-`;

test.each(readdirSync(folder))('%s', async (name) => {
  const file = join(folder, name);
  const script = readFileSync(file, 'utf8');
  const world = { bootstrap: broker.bootstrapServers, prefix: prefixOf(name), run: runOwn };
  const text = recordedPart(await replay(script, world));
  // The others are recorded with Kafka's tools: `UPDATE=1 npm run compat -- kafka-tools`.
  if (process.env.UPDATE === '1' && !name.startsWith('kafka-')) writeFileSync(file, text);
  expect(text).toBe(script);
});

test.each([
  ['SIGINT', 2],
  ['SIGTERM', 15],
] as const)('%s ends a consumer with the exit code that shells give', async (signal, number) => {
  const address = ['--bootstrap-server', broker.bootstrapServers, '--topic', 'interrupted'];
  await runOwn('kafka-console-producer', address, 'one\n');
  const told: string[] = [];
  const terminal: Terminal = {
    print: async () => (process as EventEmitter).emit(signal, signal, number),
    tell: (text) => void told.push(text),
    input: (async function* () {})(),
    isTyped: false,
  };
  expect(
    await runNamed('kafka-console-consumer', [...address, '--partition', '0', '--offset', '0'], terminal),
  ).toBe(128 + number);
  expect(told.join('')).toMatch(/^Processed a total of \d+ messages\n$/);
});
