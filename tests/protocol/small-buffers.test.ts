import { SmallBuffers } from '../../protocol';

test('buffers of any size keep their bytes while later ones are written', () => {
  const memory = new SmallBuffers();
  const sizes = [0, 4096, 4096, 1, 4097, 8193, ...Array.from({ length: 240 }, (_, at) => (at * at) % 5000)];
  const buffers = sizes.map((sizeBytes, at) => memory.allocUnsafe(sizeBytes).fill(at));
  expect(sizes.filter((sizeBytes, at) => !buffers[at]!.equals(Buffer.alloc(sizeBytes, at)))).toEqual([]);
});
