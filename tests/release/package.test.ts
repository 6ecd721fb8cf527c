// What an installation needs, on any system and with any package manager.
import { readFileSync } from 'node:fs';

const read = (path: string) => JSON.parse(readFileSync(path, 'utf8'));
const { dependencies, scripts } = read('package.json');

test('no script needs a POSIX shell', () => {
  const posix = /(?:^|&& )(?:\w+=|(?:rm|cp|mv|cat|export|sh|bash) |\.)|['$;`]/;
  expect(['UPDATE=1 jest', 'a && rm -r b', "echo 'a'", '.ci/run'].filter((one) => !posix.test(one))).toEqual(
    [],
  );
  expect(Object.values<string>(scripts).filter((script) => posix.test(script))).toEqual([]);
});

test('a library that has dependencies is bundled, so that an installation cannot resolve them differently', () => {
  const { packages } = read('package-lock.json');
  const open = Object.keys(dependencies).filter(
    (name) => packages[`node_modules/${name}`].dependencies !== undefined,
  );
  // It is native, and Pyralog loads only its binary.
  expect(open).toEqual(['fs-native-extensions']);
});
