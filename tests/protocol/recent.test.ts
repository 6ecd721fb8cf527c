import { RecentText, RecentUuid } from '../../protocol/recent';
import { readText, readUuid } from '../../protocol/types';

test('a text is read correctly after any other, also where bytes and characters differ', () => {
  const texts = ['', 'a', 'b', 'ab', 'bb', 'aa', 'é', 'aé', 'x'.repeat(65)].map((text) => Buffer.from(text));
  const all = [...texts, Buffer.from([0xe9]), Buffer.from([0x61, 0xe9]), Buffer.from([0xfd])];
  const recent = new RecentText();
  for (const bytes of all.flatMap((first) => all.flatMap((second) => [first, second]))) {
    const frame = Buffer.concat([Buffer.from('..'), bytes, Buffer.from('a')]);
    expect(recent.read(frame, 2, bytes.length)).toBe(readText(frame, 2, bytes.length));
  }
});

test('a uuid is read correctly after one that differs in any byte', () => {
  const recent = new RecentUuid();
  const frame = Buffer.alloc(17);
  for (let at = 0; at < frame.length; at++) {
    frame[at] = 0x80 + at;
    expect([recent.read(frame, 1), recent.read(frame, 1)]).toEqual([readUuid(frame, 1), readUuid(frame, 1)]);
  }
});
