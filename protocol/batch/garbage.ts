/**
 * V8 lets each thread leave 64 MiB of unused buffers before it collects them, and malloc keeps what it once had. Without
 * a lower limit, the threads that work on large batches would fill a small container with garbage.
 */
import { runInNewContext } from 'node:vm';

const CONTAINER_SHARE = 1 / 32;
/** Above this, V8's own limits are low enough. */
const GROWTH_BYTES_MAX = 32 * 1024 * 1024;

/** On demand, because every command imports this library. */
const loadV8 = (): typeof import('node:v8') => require('node:v8');

/**
 * Returns a function to call between pieces of work. It collects this thread's garbage if the memory has grown too much
 * for the container since its lowest point.
 *
 * @param scope  `all` includes the heap, and suits threads whose heap is small between tasks.
 */
export function garbageLimiter(
  scope: 'all' | 'buffers',
  containerBytes = process.constrainedMemory(),
): () => void {
  const growthBytes = (containerBytes || Number.POSITIVE_INFINITY) * CONTAINER_SHARE;
  if (growthBytes > GROWTH_BYTES_MAX) return () => {};
  const { getHeapStatistics } = loadV8();
  const usedBytes = (): number => {
    const { external_memory, used_heap_size } = getHeapStatistics();
    return external_memory + (scope === 'all' ? used_heap_size : 0);
  };
  let lowestBytes = usedBytes();
  let collect: Collector | undefined;
  return () => {
    const bytes = usedBytes();
    lowestBytes = Math.min(lowestBytes, bytes);
    if (bytes - lowestBytes < growthBytes) return;
    collect ??= loadCollector();
    collect({ type: 'minor' });
    // A full collection takes far longer.
    if (scope === 'buffers' && usedBytes() - lowestBytes < growthBytes * 0.75) return;
    // Since Node 22, this flavor also returns the heap's free pages to the system.
    if (scope === 'all') collect({ type: 'major', flavor: 'last-resort' });
    collect();
    lowestBytes = usedBytes();
  };
}

type Collector = (...options: { readonly type: 'major' | 'minor'; readonly flavor?: string }[]) => void;

function loadCollector(): Collector {
  loadV8().setFlagsFromString('--expose-gc');
  const gc = runInNewContext('gc') as Collector;
  return (...options) => {
    gc(...options);
    // Buffers are freed in the background, and count until the next collection has waited for that.
    gc({ type: 'minor' });
  };
}
