import type { Bucket } from '../../src/data-dir/s3/bucket';

export const memoryBucket = (objects: Map<string, Buffer>): Bucket => ({
  list: async (folder) =>
    new Map(
      [...objects]
        .filter(([key]) => key.startsWith(folder))
        .map(([key, bytes]) => [key.slice(folder.length), bytes.length]),
    ),
  get: async (key) => objects.get(key) ?? Promise.reject(new Error(`There is no object ${key}`)),
  put: async (key, bytes) => objects.set(key, Buffer.from(bytes)),
  delete: async (key) => objects.delete(key),
  close() {},
});
