import { parseProperties, readProperties } from '../../../src/config/properties';

test('parses comments, separators, continued lines and escapes', () => {
  const text = [
    '# a comment',
    '! another',
    '',
    'node.id=7',
    '  log.dirs : /var/lib/kafka  ',
    'broker.rack eu-1',
    'listeners=PLAINTEXT://:9092,\\',
    '          CONTROLLER://:9093',
    'path=C:\\\\data\\u0041',
    'empty=',
    'spaced\\ key=a=b:c',
  ].join('\r\n');
  expect([...parseProperties(text)]).toEqual([
    ['node.id', '7'],
    ['log.dirs', '/var/lib/kafka'],
    ['broker.rack', 'eu-1'],
    ['listeners', 'PLAINTEXT://:9092,CONTROLLER://:9093'],
    ['path', 'C:\\dataA'],
    ['empty', ''],
    ['spaced key', 'a=b:c'],
  ]);
});

test('reads files as people save them', () => {
  const directory = (file: Buffer): string | undefined => readProperties(file).values.get('log.dirs');
  const text = 'log.dirs=größe\r\n';
  expect(directory(Buffer.from(text, 'latin1'))).toBe('größe');
  expect(directory(Buffer.from(text))).toBe('größe');
  expect(directory(Buffer.from(`\ufeff${text}`))).toBe('größe');
  expect(directory(Buffer.from('log.dirs=gr\\u00f6\\u00dfe'))).toBe('größe');
  const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
  for (const file of [utf16, Buffer.from(utf16).swap16()]) {
    expect(directory(file)).toBe('größe');
  }
  expect(() => directory(Buffer.from('log.dirs=a\0'))).toThrow('the file has zero bytes');
});

test('warns of a file without settings, and of backslashes that are lost', () => {
  expect(readProperties(Buffer.from('')).warnings).toEqual([
    'The properties file sets nothing: the defaults of Kafka apply',
  ]);
  const { values, warnings } = readProperties(Buffer.from('log.dirs=C:\\kafka'));
  expect(values.get('log.dirs')).toBe('C:kafka');
  expect(warnings).toEqual(['log.dirs: \\k means k in a properties file: write / or \\\\ for a backslash']);
  const temporary = readProperties(Buffer.from('log.dirs=D:\\temp\\new\nnot.a.path=a\\tb'));
  expect(temporary.warnings).toEqual([
    'log.dirs: \\t means a tab in a properties file: write / or \\\\ for a backslash',
    'log.dirs: \\n means a new line in a properties file: write / or \\\\ for a backslash',
  ]);
  expect(() => readProperties(Buffer.from('log.dirs=C:\\users'))).toThrow(
    'log.dirs: \\u needs four hexadecimal digits: write / or \\\\ for a backslash',
  );
});
