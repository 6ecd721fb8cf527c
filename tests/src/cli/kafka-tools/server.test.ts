// Which processes are brokers, and where links to the program go. No process is stopped here.
import {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { isInstalled } from '../../../../compat-tests/process';
import { installTools } from '../../../../src/cli/kafka-tools/install';
import { brokersIn, processesOfPs } from '../../../../src/cli/kafka-tools/shell/processes';
import { testIf, unixTest } from '../../../support/platform';

test.each([
  [true, 'node /usr/lib/pyralog/dist/pyralog.js start --port 9092'],
  [true, '/usr/bin/node /opt/kafka/bin/kafka-server-start.sh config/server.properties'],
  [true, 'node --max-old-space-size=512 /usr/bin/pyralog start'],
  [true, '/usr/local/bin/pyralog start --env'],
  [false, 'node /usr/bin/pyralog consume start'],
  [false, 'node /usr/bin/pyralog health'],
  [false, 'vim /usr/bin/pyralog start'],
  [false, 'tail -f pyralog start'],
  [false, 'java -cp lib kafka.Kafka server.properties'],
  [false, ''],
])('%s: %s', (isBroker, line) => {
  const words = line.split(' ');
  expect(brokersIn([{ id: 7, userId: 1000, words }], 1000)).toEqual(isBroker ? [7] : []);
  expect(brokersIn([{ id: 7, userId: 0, words }], 1000)).toEqual([]);
});

testIf(isInstalled('ps') && process.getuid !== undefined)('without /proc, ps lists the processes', () => {
  const own = processesOfPs().find(({ id }) => id === process.pid)!;
  expect([own.userId, own.words.join(' ')]).toEqual([
    process.geteuid!(),
    expect.stringContaining(basename(process.argv[1]!)),
  ]);
});

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-tools-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

unixTest('tools become links to the program, again and again', () => {
  const program = join(folder, 'pyralog.js');
  writeFileSync(program, '');
  const bin = join(folder, 'opt/kafka/bin');
  for (const _ of [1, 2]) installTools(bin, ['cub', 'kafka-topics'], ['/usr/bin/node', program], 'linux');
  expect(readdirSync(bin).sort()).toEqual(['cub', 'kafka-topics', 'kafka-topics.sh']);
  expect(readlinkSync(join(bin, 'kafka-topics.sh'))).toBe(program);
  expect(lstatSync(program).mode & 0o111).toBe(0o111);
});

unixTest('the mode of an executable program stays, because only its owner could change it', () => {
  const program = join(folder, 'pyralog.js');
  writeFileSync(program, '', { mode: 0o500 });
  installTools(join(folder, 'bin'), ['cub'], [program], 'linux');
  expect(lstatSync(program).mode & 0o777).toBe(0o500);
});

test('a tool of Kafka is not replaced', () => {
  const own = join(folder, 'kafka-topics.sh');
  writeFileSync(own, 'exec java');
  const program = join(folder, 'pyralog.js');
  writeFileSync(program, '');
  expect(() => installTools(folder, ['kafka-topics'], [program], 'linux')).toThrow(
    `${own} exists and is not a link to Pyralog: remove it first`,
  );
  expect(readFileSync(own, 'utf8')).toBe('exec java');
});

test('on Windows, a wrapper is replaced, but a script of Kafka is not', () => {
  const install = (name: string) => installTools(folder, [name], ['C:\\pyralog.exe'], 'win32');
  expect([install('kafka-acls'), install('kafka-acls')].flat()).toEqual(['kafka-acls.bat', 'kafka-acls.bat']);
  const own = join(folder, 'kafka-configs.bat');
  writeFileSync(own, '@echo off\r\n');
  expect(() => install('kafka-configs')).toThrow('is not a wrapper of Pyralog');
  expect(readFileSync(own, 'utf8')).toBe('@echo off\r\n');
});

test('Windows has files that call the program', () => {
  installTools(folder, ['kafka-topics'], ['C:\\node.exe', 'C:\\100%\\pyralog.js'], 'win32');
  expect(readFileSync(join(folder, 'kafka-topics.bat'), 'utf8')).toBe(
    '@"C:\\node.exe" "C:\\100%%\\pyralog.js" kafka-topics %*\r\n',
  );
});
