/** Limits on CPU time are multiples of a control that is timed in the same run, so that they hold on any machine. */
import { median } from './statistics';

const TEXT = JSON.stringify(
  Array.from({ length: 500 }, (_, offset) => ({ offset, key: `key-of-record-${offset}` })),
);
const PARSES = 4;
const SAMPLES = 101;

let measuredMs: number | undefined;

/** The CPU time that this machine needs to parse 80 KB of JSON: 1 to 1.6 ms with Node 20 on a 2 GHz Xeon. */
export function controlMs(): number {
  // One parse is shorter than a time slice, so the median leaves out other processes and garbage collections.
  measuredMs ??= PARSES * median(Array.from({ length: SAMPLES }, timeOneParse));
  return measuredMs;
}

function timeOneParse(): number {
  const startMs = performance.now();
  JSON.parse(TEXT);
  return performance.now() - startMs;
}
