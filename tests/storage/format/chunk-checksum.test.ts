import { crc32c } from '../../../protocol/batch';
import { type Chunk, ChunkChecksum, joinChunks } from '../../../storage';

test('the checksum follows insertions, removals and replacements, and reads only the chunks near them', () => {
  const read = new Set<number>();
  const chunkOf = (number: number): Chunk => {
    const text = `${number}é`.repeat((number * 37) % 1_000);
    return {
      get latin1() {
        read.add(number);
        return text;
      },
    };
  };
  const chunks = Array.from({ length: 500 }, (_, number) => chunkOf(number));
  const checksum = new ChunkChecksum();
  expect(checksum.of([])).toBe(0);
  for (let step = 0; step < 30; step++) {
    read.clear();
    const actual = checksum.of(chunks);
    expect(read.size).toBeLessThanOrEqual(step === 0 ? 500 : 100);
    expect(actual).toBe(crc32c(joinChunks(chunks)));
    chunks.splice((step * 167) % chunks.length, step % 3, ...(step % 2 === 0 ? [chunkOf(500 + step)] : []));
  }
});
