// Jest compares buffers byte by byte as any other iterable, which takes ten seconds for a megabyte.
const equalBuffers = (one: unknown, other: unknown): boolean | undefined =>
  Buffer.isBuffer(one) && Buffer.isBuffer(other) ? one.equals(other) : undefined;

// The types of Jest's globals lack this method.
(expect as unknown as { addEqualityTesters(testers: readonly unknown[]): void }).addEqualityTesters([
  equalBuffers,
]);
