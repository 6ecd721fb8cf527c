/**
 * The undocumented fast paths behind Buffer's `subarray`, `toString` and `write`, which first normalize their arguments.
 * They are tried once at the start. If one is missing or gives a wrong result, the public methods are used.
 */

type ViewConstructor = new (memory: ArrayBufferLike, position: number, sizeBytes: number) => Buffer;

interface RawBuffer extends Buffer {
  hexSlice(start: number, end: number): string;
  utf8Slice(start: number, end: number): string;
  utf8Write(text: string, start: number, sizeBytes: number): number;
  latin1Write(text: string, start: number, sizeBytes: number): number;
}

export interface BufferAccess {
  /** Throws a RangeError for a range outside of the memory. */
  readonly BufferView: ViewConstructor;
  readHex(buffer: Buffer, start: number, end: number): string;
  readUtf8(buffer: Buffer, start: number, end: number): string;
  writeUtf8(buffer: Buffer, text: string, start: number, sizeBytes: number): void;
  writeLatin1(buffer: Buffer, text: string, start: number, sizeBytes: number): void;
}

export const privateAccess: BufferAccess = {
  BufferView: Reflect.get(Buffer, Symbol.species),
  readHex: (buffer, start, end) => (buffer as RawBuffer).hexSlice(start, end),
  readUtf8: (buffer, start, end) => (buffer as RawBuffer).utf8Slice(start, end),
  writeUtf8: (buffer, text, start, sizeBytes) => (buffer as RawBuffer).utf8Write(text, start, sizeBytes),
  writeLatin1: (buffer, text, start, sizeBytes) => (buffer as RawBuffer).latin1Write(text, start, sizeBytes),
};

/** Called with `new`, a function yields the object that it returns. */
function publicView(memory: ArrayBufferLike, position: number, sizeBytes: number): Buffer {
  return Buffer.from(memory, position, sizeBytes);
}

const publicAccess: BufferAccess = {
  BufferView: publicView as unknown as ViewConstructor,
  readHex: (buffer, start, end) => buffer.toString('hex', start, end),
  readUtf8: (buffer, start, end) => buffer.toString('utf8', start, end),
  writeUtf8: (buffer, text, start, sizeBytes) => buffer.write(text, start, sizeBytes, 'utf8'),
  writeLatin1: (buffer, text, start, sizeBytes) => buffer.write(text, start, sizeBytes, 'latin1'),
};

export function works(access: BufferAccess): boolean {
  try {
    const whole = Buffer.alloc(8, '.');
    const view = new access.BufferView(whole.buffer, whole.byteOffset + 1, 6);
    access.writeUtf8(view, '\u00e9', 1, 2);
    access.writeLatin1(view, 'ab', 3, 2);
    const texts = [whole, view, access.readUtf8(view, 1, 4), access.readHex(view, 3, 5)];
    return texts.join(' ') === '..\u00e9ab.. .\u00e9ab. \u00e9a 6162';
  } catch {
    return false;
  }
}

export const orPublicAccess = (access: BufferAccess): BufferAccess => (works(access) ? access : publicAccess);

export const { BufferView, readHex, readUtf8, writeLatin1, writeUtf8 } = orPublicAccess(privateAccess);
