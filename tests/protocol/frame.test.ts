import { FRAME_MEMORY, type Frame, FramePool, FrameReader, FrameSizeError } from '../../protocol';

const LIMIT = 64 * 1024 * 1024;

/** xorshift: the same seed gives the same run. */
function randomOf(seed: number): (bound: number) => number {
  let state = seed | 1;
  return (bound) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % bound;
  };
}

function framed(payload: Buffer): Buffer {
  const bytes = Buffer.alloc(4 + payload.length);
  bytes.writeInt32BE(payload.length, 0);
  payload.copy(bytes, 4);
  return bytes;
}

/** Feeds as much as the reader accepts, at most `sizeBytes`, and returns how much that was. */
function feed(reader: FrameReader, bytes: Buffer, sizeBytes = bytes.length): number {
  const into = reader.readBuffer();
  const taken = Math.min(into.length, sizeBytes, bytes.length);
  expect(into.length).toBeGreaterThan(0);
  into.set(bytes.subarray(0, taken));
  reader.advance(taken);
  return taken;
}

function feedAll(reader: FrameReader, bytes: Buffer): Frame[] {
  const frames: Frame[] = [];
  for (let at = 0; at < bytes.length;) {
    at += feed(reader, bytes.subarray(at));
    for (let frame = reader.next(); frame !== null; frame = reader.next()) frames.push(frame);
  }
  return frames;
}

function sizeOfRandomFrame(random: (bound: number) => number): number {
  const kind = random(20);
  if (kind === 0) return 0;
  if (kind === 1) return 100_000 + random(2_500_000);
  if (kind < 5) return 10_000 + random(60_000);
  return random(900);
}

/** A reader and its stream, which reads into a buffer obtained before other streams read. */
class RandomStream {
  readonly reader: FrameReader;
  readonly expected: Buffer[] = [];
  #bytes = Buffer.alloc(0);
  #at = 0;
  #into: Uint8Array;

  constructor(pool: FramePool) {
    this.reader = new FrameReader(pool, { frameSizeBytesMax: LIMIT });
    this.#into = this.reader.readBuffer();
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  begin(round: number, random: (bound: number) => number): void {
    const stream: Buffer[] = [];
    for (let n = random(60); n >= 0; n -= 1) {
      const payload = Buffer.alloc(sizeOfRandomFrame(random), random(255) + 1);
      if (payload.length > 8) payload.writeUInt32BE(round * 1000 + n, 2);
      this.expected.push(payload);
      stream.push(framed(payload));
    }
    this.#bytes = Buffer.concat(stream);
    this.#at = 0;
  }

  lend(): void {
    this.#into = this.reader.readBuffer();
  }

  feed(sizeBytesMax: number): void {
    const piece = this.#bytes.subarray(this.#at, this.#at + Math.min(sizeBytesMax, this.#into.length));
    this.#into.set(piece);
    this.reader.advance(piece.length);
    this.#at += piece.length;
  }
}

interface Live {
  readonly frame: Frame;
  readonly copy: Buffer;
  owners: number;
}

// Several streams of random frames in random pieces, which share memory while idle. Frames are held, shared
// and released in random order; a released frame is overwritten at once, as its next user would do, and no
// live frame may change.
test.each([1, 2, 3, 4, 5, 6])(
  'seed %i: frames come out whole, in order, and stay unchanged while owned',
  (seed) => {
    const random = randomOf(seed * 7919);
    const pool = new FramePool({ pooledSizeBytesMax: 8 * 1024 * 1024 });
    const live: Live[] = [];
    const neverReused: Live[] = [];
    const releaseOne = (): void => {
      const at = random(live.length);
      const one = live[at]!;
      expect(one.frame.buffer.equals(one.copy)).toBe(true);
      one.owners -= 1;
      if (one.owners === 0) {
        live.splice(at, 1);
        if (random(30) > 0) one.frame.buffer.fill(0xee);
        else {
          one.frame.preventReuse();
          neverReused.push(one);
        }
      }
      one.frame.release();
    };
    const pull = ({ reader, expected }: RandomStream): void => {
      for (let frame = reader.next(); frame !== null; frame = reader.next()) {
        const copy = expected.shift()!;
        expect(frame.buffer.equals(copy)).toBe(true);
        live.push({ frame, copy, owners: 1 });
        if (random(4) === 0) {
          frame.retain();
          live[live.length - 1]!.owners += 1;
        }
      }
    };

    const streams = Array.from({ length: 3 }, () => new RandomStream(pool));
    for (let round = 0; round < 10; round += 1) {
      for (const stream of streams) stream.begin(round, random);
      for (let open = [...streams]; open.length > 0; open = open.filter((stream) => !stream.isAtEnd)) {
        const stream = open[random(open.length)]!;
        const most = [1 + random(5), 1 + random(3000), 1 + random(40_000), LIMIT][random(4)]!;
        stream.feed(most);
        // Back-pressure: sometimes no frames are taken for a while.
        if (random(5) > 0) pull(stream);
        while (live.length > 0 && random(3) > 0) releaseOne();
        // As a host does, right after a read: other streams read before this one continues.
        stream.lend();
      }
      for (const stream of streams) {
        pull(stream);
        expect(stream.expected).toHaveLength(0);
        expect(stream.reader.pendingSizeBytes).toBe(0);
      }
      if (random(3) === 0) pool.calm();
    }
    for (const { frame, copy } of live) expect(frame.buffer.equals(copy)).toBe(true);
    while (live.length > 0) releaseOne();
    for (const { reader } of streams) reader.close();
    expect(pool.usedSizeBytes).toBe(0);
    pool.calm();
    expect(pool.pooledSizeBytes).toBeLessThanOrEqual(8 * 1024 * 1024);
    for (const { frame, copy } of neverReused) expect(frame.buffer.equals(copy)).toBe(true);
  },
);

test('a busy reader does not overwrite released frames whose reuse was prevented', () => {
  const reader = new FrameReader(new FramePool({ pooledSizeBytesMax: LIMIT }), { frameSizeBytesMax: LIMIT });
  const payloads = Array.from({ length: 8 }, (_, fill) => {
    const [frame] = feedAll(reader, framed(Buffer.alloc(reader.readBuffer().length - 4, fill)));
    frame!.preventReuse();
    frame!.release();
    expect(() => frame!.preventReuse()).toThrow('may be reused already');
    return frame!.buffer;
  });
  expect(payloads.map((payload) => payload[0])).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
});

test('an idle reader holds nothing, also after a burst', () => {
  const pool = new FramePool({ pooledSizeBytesMax: LIMIT });
  const reader = new FrameReader(pool, { frameSizeBytesMax: LIMIT });
  const burst = Buffer.concat(Array.from({ length: 3000 }, (_, n) => framed(Buffer.alloc(1000, n))));
  for (const frame of feedAll(reader, burst)) frame.release();
  const large = feedAll(reader, framed(Buffer.alloc(300_000)));
  for (const frame of large) frame.release();
  feedAll(reader, framed(Buffer.alloc(100)))[0]!.release();
  reader.readBuffer();

  expect(pool.usedSizeBytes).toBe(0);
});

test('small frames of all connections share a buffer', () => {
  const pool = new FramePool({ pooledSizeBytesMax: LIMIT });
  const readers = Array.from({ length: 300 }, () => new FrameReader(pool, { frameSizeBytesMax: LIMIT }));
  const frames = readers.map((reader, at) => feedAll(reader, framed(Buffer.alloc(100, at)))[0]!);
  expect(pool.usedSizeBytes).toBe(2 * FRAME_MEMORY.gatheredSizeBytes);
  for (const [at, frame] of frames.entries()) {
    expect(frame.buffer.equals(Buffer.alloc(100, at))).toBe(true);
    frame.release();
  }
  for (const reader of readers) reader.readBuffer();
  expect(pool.usedSizeBytes).toBe(0);
});

test('slabs grow while reads fill them, and are used again', () => {
  const pool = new FramePool({ pooledSizeBytesMax: LIMIT });
  const reader = new FrameReader(pool, { frameSizeBytesMax: LIMIT });
  const bytes = Buffer.concat(Array.from({ length: 40_000 }, () => framed(Buffer.alloc(200))));
  let reads = 0;
  let largest = 0;
  for (let at = 0; at < bytes.length; reads += 1) {
    const taken = feed(reader, bytes.subarray(at));
    largest = Math.max(largest, taken);
    at += taken;
    for (let frame = reader.next(); frame !== null; frame = reader.next()) frame.release();
  }
  const slabSizeBytesMax = FRAME_MEMORY.slabSizesBytes.at(-1)!;
  expect(largest).toBeGreaterThan(0.9 * slabSizeBytesMax);
  expect(reads).toBeLessThan(20);
  // 8 MB were read; the memory is one buffer of each size, and one more while a frame is moved.
  expect(pool.usedSizeBytes + pool.pooledSizeBytes).toBeLessThan(3.2 * slabSizeBytesMax);
});

test('the rest of a large frame is read straight into memory of its own', () => {
  const pool = new FramePool({ pooledSizeBytesMax: LIMIT });
  const reader = new FrameReader(pool, { frameSizeBytesMax: LIMIT });
  const bytes = framed(Buffer.alloc(1_048_700, 5));
  let at = feed(reader, bytes);
  expect(at).toBe(FRAME_MEMORY.landingSizeBytes);
  const rest = reader.readBuffer();
  expect(rest.length).toBe(bytes.length - at);
  rest.set(bytes.subarray(at));
  reader.advance(rest.length);
  at += rest.length;
  const frame = reader.next()!;
  expect(frame.buffer.equals(bytes.subarray(4))).toBe(true);
  expect(frame.buffer.buffer).toBe(rest.buffer);
});

test('a size alone gets little memory', () => {
  const pool = new FramePool({ pooledSizeBytesMax: LIMIT });
  const reader = new FrameReader(pool, { frameSizeBytesMax: LIMIT });
  const head = Buffer.alloc(20);
  head.writeInt32BE(LIMIT, 0);
  feed(reader, head);
  expect(reader.next()).toBeNull();
  expect(reader.readBuffer().length).toBeLessThanOrEqual(64 * 1024);
  expect(pool.usedSizeBytes).toBeLessThanOrEqual(64 * 1024);
});

test.each([
  [-1, 'frame size -1 is negative (limit 1000)'],
  [-2147483648, 'frame size -2147483648 is negative (limit 1000)'],
  [1001, 'frame size 1001 exceeds the limit of 1000 bytes'],
  [0x47455420, 'frame size 1195725856 exceeds the limit of 1000 bytes'],
])('size %i is refused after the frames before it, and nothing is allocated', (size, message) => {
  const pool = new FramePool({ pooledSizeBytesMax: LIMIT });
  const reader = new FrameReader(pool, { frameSizeBytesMax: 1000 });
  const bad = Buffer.alloc(4);
  bad.writeInt32BE(size, 0);
  feed(reader, Buffer.concat([framed(Buffer.from('first')), bad]));
  expect(reader.next()?.buffer.toString()).toBe('first');
  expect(() => reader.next()).toThrow(new FrameSizeError(size, 1000));
  expect(() => reader.next()).toThrow(message);
  expect(pool.usedSizeBytes).toBe(16 * 1024);
});

test('a frame of exactly the limit passes', () => {
  const reader = new FrameReader(new FramePool({ pooledSizeBytesMax: 0 }), { frameSizeBytesMax: 1000 });
  expect(feedAll(reader, framed(Buffer.alloc(1000)))).toHaveLength(1);
});

test('a frame is released once per owner', () => {
  const reader = new FrameReader(new FramePool({ pooledSizeBytesMax: 0 }), { frameSizeBytesMax: 1000 });
  const frame = feedAll(reader, framed(Buffer.alloc(10)))[0]!;
  frame.retain();
  frame.release();
  frame.release();
  expect(() => frame.release()).toThrow('released once per owner');
  expect(() => frame.retain()).toThrow('cannot be retained');
});

test('the pool keeps what a load had in use at once, and its bound when that is over', () => {
  const pool = new FramePool({ pooledSizeBytesMax: 100_000 });
  const classSizeBytes = 40 * 1024;
  for (let turn = 0; turn < 3; turn++) {
    const taken = Array.from({ length: 10 }, () => pool.take(40_000));
    for (const memory of taken) memory.release();
    expect(pool.usedSizeBytes).toBe(0);
    expect(pool.pooledSizeBytes).toBe(10 * classSizeBytes);
  }
  // A buffer of another size replaces the free ones.
  const large = pool.take(5 * classSizeBytes);
  expect(pool.usedSizeBytes + pool.pooledSizeBytes).toBeLessThanOrEqual(10 * classSizeBytes);
  large.release();
  pool.calm();
  expect(pool.pooledSizeBytes).toBeLessThanOrEqual(100_000);
});

test.each([
  [8, 4],
  [7, 3],
])('if memory is scarce at %d buffers, the first frame after a burst leaves %d free ones', (scarce, free) => {
  const sizeBytes = 40 * 1024;
  const pool = new FramePool({ pooledSizeBytesMax: 0, scarceSizeBytes: scarce * sizeBytes });
  for (const memory of Array.from({ length: 10 }, () => pool.take(sizeBytes))) memory.release();
  expect([pool.take(sizeBytes).bytes.length, pool.pooledSizeBytes]).toEqual([sizeBytes, free * sizeBytes]);
});

test('two thousand readers and their frames release all their memory', () => {
  const pool = new FramePool({ pooledSizeBytesMax: LIMIT });
  const readers = Array.from({ length: 2000 }, () => new FrameReader(pool, { frameSizeBytesMax: LIMIT }));
  expect(pool.usedSizeBytes).toBe(0);
  for (const reader of readers) {
    feed(reader, framed(Buffer.alloc(50)));
    reader.close();
  }
  expect(pool.usedSizeBytes).toBe(0);
});

test('tiny frames that are kept among the traffic of others hold a limited amount of the pool', () => {
  const scarceSizeBytes = 256 * 1024;
  const pool = new FramePool({ pooledSizeBytesMax: 0, scarceSizeBytes });
  const [waiting, other] = [0, 1].map(() => new FrameReader(pool, { frameSizeBytesMax: LIMIT }));
  const kept: Frame[] = [];
  for (let count = 0; count < 100; count++) {
    kept.push(...feedAll(waiting!, framed(Buffer.of(count))));
    const filler = framed(Buffer.alloc(FRAME_MEMORY.gatheredSizeBytes - 4, 0xff));
    for (const frame of feedAll(other!, filler)) frame.release();
  }
  expect(pool.usedSizeBytes).toBeLessThan(scarceSizeBytes);
  expect(kept.map(({ buffer }) => [...buffer])).toEqual(kept.map((_, count) => [count]));
  for (const frame of kept) frame.release();
  for (const reader of [waiting!, other!]) reader.close();
  expect(pool.usedSizeBytes).toBe(0);
});

test('under pressure, a reader that saves memory holds 16 KiB of a large frame until it reads on', () => {
  const pool = new FramePool({ pooledSizeBytesMax: 0, scarceSizeBytes: 0 });
  const { length } = pool.take(1).bytes;
  const reader = new FrameReader(pool, { frameSizeBytesMax: LIMIT, savesMemory: true });
  const payload = Buffer.alloc(200_000, 'abcdefg');
  const bytes = framed(payload);
  const sizeBytes = bytes.copy(reader.readBuffer());
  reader.advance(sizeBytes);
  // Node takes the next buffer even if the socket is paused.
  reader.readBuffer();
  expect(pool.usedSizeBytes - length).toBe(16_384);
  expect(feedAll(reader, bytes.subarray(sizeBytes))[0]!.buffer.equals(payload)).toBe(true);
});

test.each([
  [100, 65_536],
  [32_768, 131_072],
])('without pressure, the first %i bytes of a large frame get a buffer of %i', (receivedBytes, sizeBytes) => {
  const reader = new FrameReader(new FramePool({ pooledSizeBytesMax: 0 }), { frameSizeBytesMax: LIMIT });
  feed(reader, framed(Buffer.alloc(1_000_000)), 4 + receivedBytes);
  reader.readBuffer();
  expect(reader.memorySizeBytes).toBe(sizeBytes);
});
