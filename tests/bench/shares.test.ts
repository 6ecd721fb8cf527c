import { parts, sharesOf } from './shares';

test('each sample counts for one part, and a function counts however it was compiled', () => {
  const { ofParts, top } = sharesOf(`
 ffffffff817126fb post_alloc_hook ([kernel.kallsyms])
     7fa454203adc JS:*append dist/start.js:17558:9 (/tmp/perf-7.map)
     7fa454203add JS:^append dist/start.js:17558:9 (/tmp/perf-7.map)
     7fa454203ade JS:*append dist/start.js:51899:10 (/tmp/perf-7.map)
          13e7ebe Builtins_LoadIC (node)
          13e7ebf v8::internal::compiler::GraphReducer::ReduceTop (node)
          13e7ec0 v8::internal::Scavenger::Process (node)
     7fa47863e28b [unknown] (crc32.linux-x64-gnu.node)
     7fa47863e28c __memmove_evex_unaligned_erms (/lib/libc.so.6)
          13e7ec1 uv__io_poll (node)
`);
  expect(Object.fromEntries(parts.map((part, at) => [part, ofParts[at]]))).toEqual({
    kernel: 0.1,
    JavaScript: 0.4,
    compiler: 0.1,
    'garbage collection': 0.1,
    'checksums, codecs': 0.1,
    'C library': 0.1,
    'rest of Node': 0.1,
  });
  expect(top).toEqual({ name: 'append', share: 0.2 });
});

test('a profile without samples is an error', () => {
  expect(() => sharesOf('')).toThrow('no samples');
});
