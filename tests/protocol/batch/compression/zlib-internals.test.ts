import { DEFLATE_STREAM } from '../../../../protocol/batch/compression/compression';
import { reusedStream } from '../../../../protocol/batch/compression/zlib-internals';
import { ZSTD_STREAM } from '../../../../protocol/batch/compression/zstd';

test(`Node ${process.version} passes the check for each codec`, () => {
  expect(reusedStream(DEFLATE_STREAM)).not.toBeNull();
  expect(reusedStream(ZSTD_STREAM)).not.toBeNull();
});

type Stream = Record<string, unknown> & { readonly _handle: Record<string, (...args: unknown[]) => void> };

function replaceWrite({ _handle: handle }: Stream, change: (args: unknown[]) => unknown[]): void {
  const { writeSync } = handle;
  handle.writeSync = (...args) => writeSync!.apply(handle, change(args));
}

test.each<[string, (stream: Stream) => unknown]>([
  ['hides the handle', (stream) => Reflect.deleteProperty(stream, '_handle')],
  ['writes to another position', (stream) => replaceWrite(stream, (args) => args.with(5, 0))],
  [
    'calls it with other arguments',
    (stream) => {
      replaceWrite(stream, (args) => args.slice(0, 7));
      stream._processChunk = (input: Buffer, flush: number) =>
        stream._handle.writeSync!(flush, input, 0, input.length, Buffer.alloc(99), 0, 99, true);
    },
  ],
])('a Node that %s fails the check', (_, change) => {
  const create = (): object => {
    const stream = DEFLATE_STREAM.create();
    change(stream as Stream);
    return stream;
  };
  expect(reusedStream({ ...DEFLATE_STREAM, create })).toBeNull();
});
