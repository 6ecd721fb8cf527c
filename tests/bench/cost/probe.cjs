// Preloaded into the broker. Each message on the IPC channel returns what the broker has done since the previous one.
// Precise coverage switches the optimizer off, so the figures do not depend on when V8 compiles a function.
const { readFileSync } = require('node:fs');
const { Session } = require('node:inspector');
const timers = require('node:timers');
const { GCProfiler, getHeapStatistics } = require('node:v8');

const HOUR_MS = 3_600_000;
const { setTimeout } = timers;

const session = new Session();

function post(method, parameters) {
  let response;
  session.post(method, parameters, (error, result) => {
    if (error !== null) throw error;
    response = result;
  });
  return response;
}

/** Reads and writes of all threads, including those that wake the event loop. */
function systemCalls() {
  const [, reads, writes] = /syscr: (\d+)\nsyscw: (\d+)/.exec(readFileSync('/proc/self/io', 'latin1'));
  return Number(reads) + Number(writes);
}

function startCounting() {
  const profiler = new GCProfiler();
  profiler.start();
  const before = { systemCalls: systemCalls(), heapBytes: getHeapStatistics().used_heap_size };
  return () => {
    let allocatedBytes = getHeapStatistics().used_heap_size - before.heapBytes;
    for (const { afterGC, beforeGC } of profiler.stop().statistics)
      allocatedBytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
    return { allocatedBytes, systemCalls: systemCalls() - before.systemCalls };
  };
}

/** How many timers fire between two requests depends on the load of the machine, so no new one fires. */
function postponeTimers() {
  let isCounting = false;
  process.once('message', () => {
    isCounting = true;
  });
  // The broker keeps the function that it finds at its start.
  timers.setTimeout = (run, delayMs, ...args) => setTimeout(run, isCounting ? HOUR_MS : delayMs, ...args);
}

/** Handlers are many times slower here, and would otherwise use up the time budget of a turn, depending on the load. */
function slowDownClock() {
  const { bigint } = process.hrtime;
  const slowed = () => {
    const ns = Number(bigint()) / 1000;
    return [Math.floor(ns / 1e9), Math.floor(ns % 1e9)];
  };
  process.hrtime = Object.assign(slowed, { bigint });
}

function takeCalls() {
  const scripts = post('Profiler.takePreciseCoverage').result.filter(({ url }) => !url.endsWith('probe.cjs'));
  return scripts.flatMap(({ url, functions }) =>
    functions
      .filter(({ ranges }) => ranges[0].count > 0)
      .map(({ functionName, ranges: [{ count, startOffset }] }) => ({ url, functionName, startOffset, count })),
  );
}

/** Keeps background work, such as the preparation of journal files, out of the next sample. */
async function waitForDisk() {
  const isBusy = () => process.getActiveResourcesInfo().includes('FSReqCallback');
  if (!isBusy()) return;
  while (isBusy()) await new Promise((resolve) => setTimeout(resolve, 10));
  takeCalls();
}

if (process.send !== undefined) {
  slowDownClock();
  session.connect();
  post('Profiler.enable');
  post('Profiler.startPreciseCoverage', { callCount: true, detailed: false });
  let stopCounting = startCounting();
  postponeTimers();
  process.on('message', async () => {
    const counts = { ...stopCounting(), calls: takeCalls() };
    await waitForDisk();
    process.send(counts);
    stopCounting = startCounting();
  });
  // The broker must not outlive the program that started it.
  process.on('disconnect', () => process.exit(1));
}
