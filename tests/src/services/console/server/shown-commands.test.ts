import { globSync, readFileSync } from 'node:fs';
import { shownCommand } from '../../../../../src/services/console/server/shown-commands';

/** A command that avoided the list would not be pasted by the browser's cases. */
test('the console builds no command beside its list', () => {
  const files = globSync('src/services/console/**/*.{ts,tsx}');
  const bypass =
    /\b(?:commandLine|shellWords)\b|(?:<Command\s+text=\{?|\bcommand(?::| =)\s+)["'`](?:pyralog|[\w-]+ )/;
  expect(files.filter((file) => bypass.test(readFileSync(file, 'utf8')))).toEqual([
    expect.stringMatching(/shown-commands\.ts$/),
  ]);
});

test('a tool of Kafka is called through pyralog, since its link may not be installed', () => {
  expect(shownCommand('kafka-configs', [], ['--add-config', 'a=[b,c]'])).toBe(
    "pyralog kafka-configs --add-config 'a=[b,c]'",
  );
});
