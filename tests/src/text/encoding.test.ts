import { decodeText, Utf8Stream } from '../../../src/text/encoding';

const text = 'ab\r\nMüller 😀\n';
const utf16 = (some: string): Buffer => Buffer.from(some, 'utf16le');

test('UTF-8, and UTF-16 with a mark, give the same text in chunks of any size', () => {
  const marked = `\ufeff${text}`;
  for (const file of [Buffer.from(text), Buffer.from(marked), utf16(marked), utf16(marked).swap16()]) {
    expect(decodeText(file)).toBe(text);
    const stream = new Utf8Stream();
    const parts = Array.from(file, (byte, at) => stream.add(Buffer.of(byte), at === file.length - 1));
    expect(Buffer.concat(parts).toString()).toBe(text);
  }
});

test('UTF-16 without a mark is refused, unless the input may be binary', () => {
  for (const file of [utf16(text), utf16(text).swap16()]) {
    expect(() => decodeText(file, 'latin1')).toThrow('like UTF-16 without a byte order mark');
    expect(new Utf8Stream(true).add(file, true)).toEqual(file);
  }
});

test('a short typed line does not wait for more input', () => {
  expect(new Utf8Stream().add(Buffer.from('a\n')).toString()).toBe('a\n');
});

test('other encodings are rejected with their line, unless the caller allows Latin-1', () => {
  const latin1 = Buffer.from('a\nMüller', 'latin1');
  expect(() => decodeText(latin1)).toThrow('line 2: the text is neither UTF-8 nor UTF-16');
  expect(decodeText(latin1, 'latin1')).toBe('a\nMüller');
  expect(() => decodeText(Buffer.of(0xff, 0xfe, 0, 0, 97, 0, 0, 0))).toThrow('line 1: the text is UTF-32');
  expect(() => decodeText(utf16('\ufeffa\n\ud800b'))).toThrow('the text begins as UTF-16');
  expect(() => decodeText(utf16('\ufeffab').subarray(0, -1))).toThrow('is not valid UTF-16');
});
