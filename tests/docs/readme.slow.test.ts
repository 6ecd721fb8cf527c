// The examples of README.md run as they are shown, with the package installed, and against the demo that it offers.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { type BrokerProcess, startBrokerProcess } from '../support/broker-process';
import { makePackageFolder, type PackageFolder, runIn } from '../support/package-folder';

const readme = readFileSync('README.md', 'utf8');
const examples = [...readme.matchAll(/```js\n([\s\S]*?)```/g)].map(([, text]) => text!);
let folder: PackageFolder;
let demo: BrokerProcess;

beforeAll(async () => {
  folder = makePackageFolder({ types: false });
  demo = await startBrokerProcess({
    args: ['--demo', '--port', '0', '--admin-port', '0', '--registry-port', '0'],
  });
});
afterAll(async () => {
  await demo.stop();
  folder.remove();
});

function run(name: string, text: string): string {
  return runIn(folder, process.execPath, folder.write(name, text));
}

const shell = (line: string): string =>
  runIn(
    folder,
    'sh',
    '-c',
    `${line.replace('npx pyralog', `"${process.execPath}" "${resolve('dist/pyralog.js')}"`)} -b ${demo.address}`,
  );

test('the commands print what is shown, and the record of the kafkajs example follows theirs', () => {
  const lines = /```console\n(.*?)```/s.exec(readme)![1]!.split('\n');
  const commands = lines.filter((line) => line.startsWith('$ ')).map((line) => line.slice(2));
  const shown = lines.filter((line) => !line.startsWith('$ ')).join('\n');
  expect(commands.map(shell).join('')).toBe(shown);

  const example = examples.find((text) => text.includes('kafkajs'))!;
  expect(example).toContain("'localhost:9092'");
  run('kafkajs.mjs', example.replace('localhost:9092', demo.address));
  expect(shell(commands.at(-1)!)).toBe(shown.repeat(2));
});

test('the demo accepts the record of the Python example, in the topic that the example reads', () => {
  const [, written, value, read] = /\.send\("(.*?)", b"(.*?)"\).*KafkaConsumer\("(.*?)"/s.exec(readme)!;
  shell(`echo '${value}' | npx pyralog produce ${written} -k python`);
  expect(shell(`npx pyralog consume ${read} -e -f '%k %v,'`)).toContain(`python ${value},`);
});

test('the example of an embedded broker prints its address', () => {
  const example = examples.find((text) => text.includes("from 'pyralog'"))!;
  expect(run('embedded.mjs', example)).toMatch(/^127\.0\.0\.1:\d+\n$/);
});
