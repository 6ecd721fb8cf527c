/** Counts the blocks of the broker's code that run in this process. Each iteration of a loop is a block. */
import { readFileSync } from 'node:fs';
import { type Profiler, Session } from 'node:inspector';
import { basename } from 'node:path';
import { setFlagsFromString } from 'node:v8';

/** Executed blocks by `FILE FUNCTION`. */
export type Blocks = ReadonlyMap<string, number>;

/** Must be called before the broker's code first runs. The result returns the blocks since its previous call. */
export function countBlocks(): () => Blocks {
  // The program is one bundle, in which a comment precedes the code of each file.
  const files = [...readFileSync(__filename, 'utf8').matchAll(/^\/\/ (\S+\.[cm]?[jt]s)$/gm)];
  // Optimized code does not count all calls, which would make later runs seem cheaper.
  for (const flag of ['--no-turbofan', '--no-maglev']) setFlagsFromString(flag);
  const session = new Session();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  const fileByOffset = new Map<number, string>();
  const fileAt = (offset: number): string => {
    if (!fileByOffset.has(offset))
      fileByOffset.set(offset, files.findLast(({ index }) => index <= offset)?.[1] ?? '');
    return fileByOffset.get(offset)!;
  };
  return () => {
    let functions: Profiler.FunctionCoverage[] = [];
    session.post('Profiler.takePreciseCoverage', (error, coverage) => {
      if (error !== null) throw error;
      functions = coverage.result.find(({ url }) => url.endsWith(basename(__filename)))!.functions;
    });
    const blocks = new Map<string, number>();
    for (const { functionName, ranges } of functions) {
      const count = ranges.reduce((sum, range) => sum + range.count, 0);
      const file = count === 0 ? '' : fileAt(ranges[0]!.startOffset);
      if (!/^(src|storage|raft|protocol)\//.test(file)) continue;
      const name = `${file} ${functionName}`;
      blocks.set(name, (blocks.get(name) ?? 0) + count);
    }
    return blocks;
  };
}
