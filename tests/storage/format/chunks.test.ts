import { crc32c } from '../../../protocol/batch';
import { checksumOfChunks, joinChunks, ListEncoder } from '../../../storage/format/chunks';

test('a list is encoded completely after any removals and additions, mostly from earlier chunks', () => {
  const textOf = (items: readonly { id: number }[]): string => items.map(({ id }) => `${id},`).join('');
  let encodedCount = 0;
  const encoder = new ListEncoder<{ id: number }>(4, (items) => {
    encodedCount += items.length;
    return Buffer.from(textOf(items));
  });
  const items: { id: number }[] = [];
  let id = 0;
  for (let round = 0; round < 300; round++) {
    while (items.length < 100) items.push({ id: id++ });
    encodedCount = 0;
    const { chunks, rest } = encoder.encode(items);
    expect(chunks.join('') + textOf(rest)).toBe(textOf(items));
    expect(rest.at(-1)).toBe(items.at(-1));
    if (round > 0) expect(encodedCount).toBeLessThanOrEqual(20);
    items.splice((round * 37) % 100, round % 6);
  }
});

test('chunks of any sizes have the checksum of their joined bytes', () => {
  const chunks = [0, 5, 40_000, 40_000, 200_000, 1].map((size, at) =>
    at % 2 === 0 ? { latin1: 'é'.repeat(size) } : Buffer.alloc(size, at),
  );
  for (let count = 0; count <= chunks.length; count++)
    expect(checksumOfChunks(chunks.slice(0, count))).toBe(crc32c(joinChunks(chunks.slice(0, count))));
});
