import { calledTool } from '../../../../src/cli/parse/kafka-tool';

test.each([
  [['/usr/bin/node', '/opt/kafka/bin/kafka-topics.sh', '--list'], 'kafka-topics', ['--list']],
  [['/usr/bin/node', '/usr/bin/kafka-topics', '--list'], 'kafka-topics', ['--list']],
  [['C:\\node.exe', 'C:\\kafka\\bin\\windows\\kafka-topics.bat'], 'kafka-topics', []],
  [['/usr/bin/kafka-topics', '/usr/bin/pyralog', '--list'], 'kafka-topics', ['--list']],
  [['/usr/bin/node', '/usr/bin/pyralog', 'kafka-topics', '--list'], 'kafka-topics', ['--list']],
  [['/usr/bin/node', '/usr/bin/pyralog', 'kafka-topics.sh'], 'kafka-topics', []],
  [['/usr/bin/node', '/usr/bin/cub', 'kafka-ready', '1', '40'], 'cub', ['kafka-ready', '1', '40']],
])('%j is a tool', (argv, name, words) => {
  expect(calledTool(argv)).toEqual({ name, words });
});

test.each([
  [['/usr/bin/node', '/usr/bin/pyralog', 'topic', 'list']],
  [['/usr/bin/node', '/opt/kafka-topics/dist/pyralog.js', 'start', 'kafka-topics']],
  [['/usr/bin/node', '/usr/bin/pyralog', './kafka-topics']],
  [['/usr/bin/node', '/usr/bin/pyralog']],
])('%j is a command of its own', (argv) => {
  expect(calledTool(argv)).toBeNull();
});
