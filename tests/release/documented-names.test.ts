import { namesIn } from '../../compat-tests/last-release/names';

test('an option is named with its command', () => {
  const page =
    '## start\n\n| `--port` | number | `--host` too |\n\n### topic list\n\n| `-b`, `--json` | | |\n';
  expect([...namesIn('commands', page)]).toEqual(['start: --port', 'topic list: -b', 'topic list: --json']);
});

test('a label is named with its metric', () => {
  const page = 'See `other`.\n\n| `lag` | gauge | `topic`, `group` | See `more` |\n';
  expect([...namesIn('metrics', page)]).toEqual(['lag', 'lag{topic}', 'lag{group}']);
});
