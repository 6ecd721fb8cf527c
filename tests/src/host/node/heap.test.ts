import { execFileSync } from 'node:child_process';
import os from 'node:os';
import { availableMemory, nodeMemoryPlan, oldGeneration } from '../../../../src/host/node/heap';

const MIB = 2 ** 20;

test.each([
  [259, '', 233, false],
  [4288, '', 4096, false],
  [320, '--max-old-space-size=128', 128, true],
  [176, '--max-old-space-size=64 --max_old_space_size=128', 128, true],
  [448, '--max-semi-space-size=64', 256, false],
  [400, '--max-heap-size=400', 360, true],
])('a heap of %d MiB with options "%s" has an old generation of %d MiB', (whole, options, old, isSet) => {
  const { heapLimitBytes, isHeapLimitSet } = oldGeneration(whole * MIB, options);
  expect([Math.floor(heapLimitBytes / MIB), isHeapLimitSet]).toEqual([old, isSet]);
});

test('the young generation of this Node is no larger than assumed', () => {
  const args = ['--max-old-space-size=4096', '-p', 'String(v8.getHeapStatistics().heap_size_limit)'];
  const wholeBytes = Number(execFileSync(process.execPath, args));
  const { heapLimitBytes } = oldGeneration(wholeBytes, '');
  expect(heapLimitBytes).toBeLessThanOrEqual(4096 * MIB);
});

describe('the available memory', () => {
  afterEach(() => jest.restoreAllMocks());

  // These sizes are below any real limit under which the test may run.
  test.each([
    [0, 2 * MIB, "the machine's memory"],
    [MIB, MIB, "the cgroup's memory limit"],
    [2 * MIB, 2 * MIB, "the machine's memory"],
    [2 ** 64, 2 * MIB, "the machine's memory"],
  ])('of a machine with 2 MiB and a limit of %d is %d: %s', (limit, bytes, source) => {
    jest.spyOn(os, 'totalmem').mockReturnValue(2 * MIB);
    jest.spyOn(process, 'constrainedMemory').mockReturnValue(limit);
    expect(availableMemory()).toEqual({ bytes, source });
    expect(nodeMemoryPlan({ processes: 2 }).totalBytes).toBe(bytes / 2);
    expect(nodeMemoryPlan({ processes: 2, totalBytes: 512 * MIB }).totalBytes).toBe(256 * MIB);
  });
});
