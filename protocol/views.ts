/** Views of buffers for hot paths. `subarray` normalizes its arguments, and asks the runtime for the ArrayBuffer. */

type ViewConstructor = new (memory: ArrayBufferLike, position: number, sizeBytes: number) => Buffer;

/** The constructor that `subarray` ends in. It throws a RangeError for a range outside of the memory. */
export const BufferView = (Buffer as unknown as { [Symbol.species]: ViewConstructor })[Symbol.species];
