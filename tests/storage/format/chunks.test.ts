import { ListEncoder } from '../../../storage/format/chunks';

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
