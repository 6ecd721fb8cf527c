// The JavaScript examples of README.md run as they are shown, by Node alone, with the package installed.
import { readFileSync } from 'node:fs';
import { makePackageFolder, type PackageFolder, runIn } from '../support/package-folder';

const examples = [...readFileSync('README.md', 'utf8').matchAll(/```js\n([\s\S]*?)```/g)].map(
  ([, text]) => text!,
);
let folder: PackageFolder;

beforeAll(() => {
  folder = makePackageFolder({ types: false });
});
afterAll(() => folder.remove());

function run(name: string, text: string): string {
  return runIn(folder, process.execPath, folder.write(name, text));
}

test('a kafkajs producer, with the address of a broker in the place of localhost:9092', () => {
  const example = examples.find((text) => text.includes('kafkajs'))!;
  expect(example).toContain("'localhost:9092'");
  const text = [
    "import { Broker as Own } from 'pyralog';",
    'const own = await Own.start();',
    example.replace("'localhost:9092'", 'own.bootstrapServers'),
    'await own.stop();',
    "console.log('sent');",
  ].join('\n');
  expect(run('kafkajs.mjs', text)).toContain('sent');
});

test('the example of an embedded broker prints its address', () => {
  const example = examples.find((text) => text.includes("from 'pyralog'"))!;
  expect(run('embedded.mjs', example)).toMatch(/^127\.0\.0\.1:\d+\n$/);
});
