// Preloaded into the broker. Over the IPC channel it reports CPU time and allocation between `start` and `stop`, and
// the live memory after a full collection.
const { GCProfiler, getHeapStatistics } = require('node:v8');

const heapBytes = () => getHeapStatistics().used_heap_size;
let begun = null;

const commands = {
  start() {
    const profiler = new GCProfiler();
    profiler.start();
    begun = { profiler, heapBytes: heapBytes(), cpu: process.cpuUsage() };
    return {};
  },
  stop() {
    const { system, user } = process.cpuUsage(begun.cpu);
    let allocatedBytes = heapBytes() - begun.heapBytes;
    for (const { afterGC, beforeGC } of begun.profiler.stop().statistics)
      allocatedBytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
    return { cpuMs: (system + user) / 1000, allocatedBytes };
  },
  live() {
    globalThis.gc();
    return heapBytes();
  },
};

if (process.send !== undefined) {
  process.on('message', (command) => process.send(commands[command]()));
  // The broker must not outlive the benchmark that started it.
  process.on('disconnect', () => process.exit(1));
}
