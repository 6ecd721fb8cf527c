/**
 * Decodes blocks of lz4 and snappy in WebAssembly, into memory that is used again for each batch. The native packages
 * allocate a result for each block, which takes longer than decoding it.
 */
import { assemble } from './wat';

/** Copies move 16 bytes at a time and may pass their end, by less than this. */
const SPARE_SIZE_BYTES = 64;
const PAGE_SIZE_BYTES = 64 << 10;

/** The format of lz4 requires them at the end of a block, and its reference decoder relies on that. */
export const LAST_LITERALS_MIN = 5;

const SIGNATURE = `
  (param $at i32) (param $end i32) (param $start i32) (param $limit i32) (result i32)
  (local $out i32) (local $token i32) (local $length i32) (local $distance i32) (local $from i32) (local $stop i32)
  (local $extra i32)`;

const advance = (name: string, by: string): string =>
  `(local.set ${name} (i32.add (local.get ${name}) ${by}))`;
const between = (from: string, to: string): string => `(i32.sub (local.get ${to}) (local.get ${from}))`;

const readByte = (name: string): string => `
  (br_if $damaged (i32.ge_u (local.get $at) (local.get $end)))
  (local.set ${name} (i32.load8_u (local.get $at)))
  ${advance('$at', '(i32.const 1)')}`;

/** Checks that $length more bytes fit, and sets $stop to their end. */
const RESERVE = `
  (br_if $damaged (i32.gt_u (local.get $length) ${between('$out', '$limit')}))
  (local.set $stop (i32.add (local.get $out) (local.get $length)))`;

/** Fills the output up to $stop with the bytes at $from, which is at least 16 bytes back. */
const COPY = `
  (loop $copy
    (v128.store (local.get $out) (v128.load (local.get $from)))
    ${advance('$from', '(i32.const 16)')}
    ${advance('$out', '(i32.const 16)')}
    (br_if $copy (i32.lt_u (local.get $out) (local.get $stop))))
  (local.set $out (local.get $stop))`;

/** Appends $length bytes of the input. */
const LITERALS = `
  (br_if $damaged (i32.gt_u (local.get $length) ${between('$at', '$end')}))
  ${RESERVE}
  (local.set $from (local.get $at))
  ${advance('$at', '(local.get $length)')}
  ${COPY}`;

/** Appends $length bytes of this block's output, from $distance back. */
const MATCH = `
  (br_if $damaged (i32.gt_u (local.get $at) (local.get $end)))
  ;; A distance of 0 wraps around.
  (br_if $damaged (i32.ge_u (i32.sub (local.get $distance) (i32.const 1)) ${between('$start', '$out')}))
  ${RESERVE}
  (local.set $from (i32.sub (local.get $out) (local.get $distance)))
  ;; A short period is doubled until a copy no longer overlaps itself.
  (loop $double
    (if (i32.lt_u (local.get $distance) (i32.const 16)) (then
      (v128.store (local.get $out) (v128.load (local.get $from)))
      ${advance('$out', '(local.get $distance)')}
      ${advance('$distance', '(local.get $distance)')}
      (br $double))))
  ${COPY}`;

/** In lz4, a length of 15 continues in further bytes, up to the first one below 255. */
const LONG_LENGTH = `
  (if (i32.eq (local.get $length) (i32.const 15)) (then
    (loop $more
      ${readByte('$extra')}
      ${advance('$length', '(local.get $extra)')}
      (br_if $more (i32.eq (local.get $extra) (i32.const 255))))))`;

const LZ4 = `
(func (export "lz4") ${SIGNATURE}
  (local.set $out (local.get $start))
  (block $damaged
    (loop $sequence
      ${readByte('$token')}
      (local.set $length (i32.shr_u (local.get $token) (i32.const 4)))
      ${LONG_LENGTH}
      ${LITERALS}
      ;; The last sequence has literals only, and enough of them if a match precedes it.
      (if (i32.eq (local.get $at) (local.get $end)) (then
        (if (i32.lt_u (local.get $length) (i32.const ${LAST_LITERALS_MIN})) (then
          (br_if $damaged (i32.gt_u ${between('$start', '$out')} (local.get $length)))))
        (return (local.get $out))))
      (local.set $distance (i32.load16_u (local.get $at)))
      ${advance('$at', '(i32.const 2)')}
      (local.set $length (i32.and (local.get $token) (i32.const 15)))
      ${LONG_LENGTH}
      ${advance('$length', '(i32.const 4)')}
      ${MATCH}
      (br $sequence)))
  (i32.const -1))`;

/** Reads a little-endian number of $extra bytes, from 1 to 4. */
const readNumber = (name: string): string => `
  (local.set ${name} (i32.and
    (i32.load (local.get $at))
    (i32.shr_u (i32.const -1) (i32.sub (i32.const 32) (i32.shl (local.get $extra) (i32.const 3))))))
  ${advance('$at', '(local.get $extra)')}`;

const SNAPPY = `
(func (export "snappy") ${SIGNATURE}
  (local.set $out (local.get $start))
  (block $damaged
    ;; The caller has read the size at the start of the block.
    (loop $size
      ${readByte('$token')}
      (br_if $size (i32.ge_u (local.get $token) (i32.const 128))))
    (loop $element
      (if (i32.eq (local.get $at) (local.get $end)) (then (return (local.get $out))))
      ${readByte('$token')}
      (local.set $length (i32.add (i32.shr_u (local.get $token) (i32.const 2)) (i32.const 1)))
      (local.set $extra (i32.and (local.get $token) (i32.const 3)))
      (if (i32.eqz (local.get $extra)) (then
        ;; Above 60, the length follows in one to four bytes.
        (if (i32.gt_u (local.get $length) (i32.const 60)) (then
          (local.set $extra (i32.sub (local.get $length) (i32.const 60)))
          ${readNumber('$length')}
          (br_if $damaged (i32.gt_u (local.get $at) (local.get $end)))
          (br_if $damaged (i32.eqz (local.tee $length (i32.add (local.get $length) (i32.const 1)))))))
        ${LITERALS}
        (br $element)))
      ;; Matches have a distance of 11 bits, of two bytes, or of four.
      (if (i32.eq (local.get $extra) (i32.const 3)) (then (local.set $extra (i32.const 4))))
      ${readNumber('$distance')}
      (if (i32.eq (local.get $extra) (i32.const 1)) (then
        (local.set $distance (i32.or
          (local.get $distance)
          (i32.shl (i32.shr_u (local.get $token) (i32.const 5)) (i32.const 8))))
        (local.set $length (i32.add
          (i32.and (i32.shr_u (local.get $token) (i32.const 2)) (i32.const 7))
          (i32.const 4)))))
      ${MATCH}
      (br $element)))
  (i32.const -1))`;

export const BLOCK_DECODER_TEXT = LZ4 + SNAPPY;

/**
 * Decodes the block at [at, end) of the memory to [start, limit).
 *
 * @returns The end of the result, or -1 if the block is damaged or does not fit.
 */
type DecodeBlock = (at: number, end: number, start: number, limit: number) => number;

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): void };
  readonly lz4: DecodeBlock;
  readonly snappy: DecodeBlock;
}

/** The part of the global WebAssembly that Node's types lack. */
export interface WasmEngine {
  readonly Module: new (code: Uint8Array) => object;
  readonly Instance: new (module: object, imports?: object) => { readonly exports: unknown };
}

export interface BlockDecoder extends Omit<Exports, 'memory'> {
  /** For the input, and behind it the output. */
  readonly memory: Buffer;
}

/** Null if WebAssembly is turned off, lacks the SIMD instructions, or gets no address space. */
export function createBlockDecoder(sizeBytes: number): BlockDecoder | null {
  try {
    const { Instance, Module } = (globalThis as unknown as { WebAssembly: WasmEngine }).WebAssembly;
    const { lz4, memory, snappy } = new Instance(new Module(assemble(BLOCK_DECODER_TEXT))).exports as Exports;
    memory.grow(Math.ceil((sizeBytes + SPARE_SIZE_BYTES) / PAGE_SIZE_BYTES));
    return { lz4, snappy, memory: Buffer.from(memory.buffer, 0, sizeBytes) };
  } catch {
    return null;
  }
}
