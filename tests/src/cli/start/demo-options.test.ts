import { readPlainStart } from '../../../../src/cli/start/arguments';
import { readConfigs } from '../../../../src/cli/start/configs';
import { checkDemo, withDemo } from '../../../../src/cli/start/demo-options';

function settingsOf(line: string) {
  const options = withDemo(readPlainStart(line.split(' '))!);
  const { config } = readConfigs(options, null, null)[0]!;
  checkDemo(options, config);
  return { memory: options.memory, registryPort: config.int('registry.port') };
}

test.each([
  ['--demo', 8081],
  ['--demo --nodes 3', 8081],
  ['--demo --port 0', 0],
  ['--demo --registry-port 9000', 9000],
  ['--demo --override registry.port=9000', 9000],
  ['--memory', -1],
])('"%s" runs in memory with the registry port %d', (line, port) => {
  expect(settingsOf(line)).toEqual({ memory: true, registryPort: port });
});

test.each([
  [
    '--demo --override node.id=1 --override controller.quorum.voters=1@localhost:9093,2@localhost:9094',
    'cannot join a cluster',
  ],
  ['--demo --data-dir data', 'cannot be combined with --data-dir'],
  ['--demo --processes 2', 'cannot be combined with --processes'],
  ['--demo --registry-port -1', 'needs the schema registry'],
])('"%s" is a usage error', (line, message) => {
  expect(() => settingsOf(line)).toThrow(`--demo ${message}`);
});

test('without --demo, the data stays on disk', () => {
  expect(withDemo({ override: [] })).toEqual({ override: [] });
});
