import { compressZstd, decompressZstd } from '../../../../protocol/batch/compression/zstd';

// As under a limit on the address space, of which WebAssembly reserves gigabytes.
test('if WebAssembly cannot be instantiated, node:zlib validates, or the error says why nothing can', () => {
  const engine = (globalThis as unknown as { WebAssembly: { Instance: () => never } }).WebAssembly;
  const { Instance } = engine;
  engine.Instance = function outOfMemory(): never {
    throw new RangeError('Out of memory');
  };
  const roundTrip = (): string => decompressZstd(compressZstd(Buffer.from('abc'), null), 3, true).toString();
  try {
    if (process.versions.zstd === undefined) expect(roundTrip).toThrow('WebAssembly cannot be instantiated');
    else expect(roundTrip()).toBe('abc');
  } finally {
    engine.Instance = Instance;
  }
});
