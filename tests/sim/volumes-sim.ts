/**
 * Runs a small producer beside a checkpoint, a compaction, a move and a cold reader, on simulated volumes of several sizes.
 *
 *   npm run sim -- volumes [--mebibytes 32] [--seed 1]
 *
 * Exits with 1 if the producer's p99 beside the work is more than three times its p99 alone.
 */
import { runProgram } from '../bench/brokers';
import { figure } from '../bench/figure';
import { readOptions } from '../support/options';
import type { VolumeSize } from './disk/volume';
import { BULK_WORK, compare, RATIO_MAX } from './volumes/bulk-work';

const SIZES: readonly VolumeSize[] = [
  { iops: 3_000, megabytesPerSecond: 125, latencyMs: 1, burstMs: 100 },
  { iops: 500, megabytesPerSecond: 25, latencyMs: 3, burstMs: 100 },
  { iops: 120, megabytesPerSecond: 25, latencyMs: 3, burstMs: 100 },
  { iops: 300, megabytesPerSecond: 50, latencyMs: 1, burstMs: 100 },
  { iops: 150, megabytesPerSecond: 100, latencyMs: 0.1, burstMs: 0 },
];

runProgram(async () => {
  const { mebibytes = 32, seed = 1 } = readOptions({ mebibytes: 'number', seed: 'number' });
  console.log('| IOPS, MB/s | beside | p99 alone, ms | p99 beside, ms | ratio | longest, ms | work, s |');
  console.log('| --- | --- | --: | --: | --: | --: | --: |');
  let hasFailed = false;
  for (const size of SIZES) {
    for (const [name, work] of Object.entries(BULK_WORK)) {
      const { aloneMs, besideMs, longestMs, workMs } = compare(work, size, mebibytes, seed);
      const cells = [aloneMs, besideMs, besideMs / aloneMs, longestMs, workMs / 1000].map((each) =>
        figure(each),
      );
      console.log(`| ${size.iops}, ${size.megabytesPerSecond} | ${name} | ${cells.join(' | ')} |`);
      hasFailed ||= !(besideMs <= RATIO_MAX * aloneMs);
    }
  }
  if (hasFailed) console.error(`FAILED: a ratio is above ${RATIO_MAX}.`);
  return hasFailed ? 1 : 0;
});
