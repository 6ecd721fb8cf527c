import { readOffsetFile } from '../../../../../src/cli/kafka-tools/groups/offset-file';

const offsets = [
  { topic: 'a', partition: 0, offset: 4 },
  { topic: 'b', partition: 1, offset: 5 },
];

test.each([
  ['an export', 'g', Buffer.from('"a",0,4\n"b",1,5\n\n')],
  ['several groups', 'g', Buffer.from('g,a,0,4\nother,a,0,9\n g , "b" , 1 , 5')],
  ['UTF-16 with CRLF', 'g', Buffer.from('\ufeffa,0,4\r\nb,1,5\r\n', 'utf16le')],
  ['comments and a header', 'g', Buffer.from('# a plan\nTOPIC,PARTITION,OFFSET\na,0,4\n,,\nb,1,5')],
  ['semicolons and tabs', 'g', Buffer.from('\ufeffa;0;4\nb\t1\t5')],
  ['a group that begins with #', '#g', Buffer.from('#g,a,0,4\n# a comment\n#g,b,1,5')],
  ['a group with a comma and quotes', 'x,"y"', Buffer.from('"x,""y""","a",0,4\n"x,""y""";b;1;5')],
  ['a group with quotes that are not escaped', 'x"y', Buffer.from('x"y,a,0,4\n"x"y","b",1,5')],
])('reads %s', (_, group, file) => {
  expect(readOffsetFile(file, group, true)).toEqual(offsets);
});

test.each(['a,0,', 'a,0,x', 'g,a,0,4,5', 'a 0 4'])('rejects %s with its line', (line) => {
  expect(() => readOffsetFile(Buffer.from(`\n${line}`), 'g', true)).toThrow('line 2: expected topic,');
});

test('a line needs its group if several groups are reset', () => {
  expect(() => readOffsetFile(Buffer.from('a,0,4'), 'g', false)).toThrow('line 1');
});
