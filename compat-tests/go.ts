import { join } from 'node:path';
import { run, runOk } from './process';
import { cacheFolder, freshTopic, type Suite, sourceFolder } from './suite';

export const programOf = (name: string) => join(cacheFolder(name), 'client');

export async function buildGo(suite: string, program: string): Promise<void> {
  await runOk('go', ['build', '-o', program, '.'], {
    cwd: sourceFolder(suite),
    env: { GOFLAGS: '-mod=mod', GOTOOLCHAIN: 'local' },
    timeoutMs: 300_000,
  });
}

/**
 * A client program in Go, built from the suite's folder, whose go.mod pins the
 * dependencies. Its output has the results.
 */
export function goSuite(name: string, timeoutMs: number): Suite {
  return {
    name,
    programs: ['go'],
    timeoutMs,
    prepare: () => buildGo(name, programOf(name)),
    run: async ({ bootstrap, report }) => {
      const { stdout, stderr } = await run(programOf(name), [bootstrap, freshTopic(name)], {
        timeoutMs: timeoutMs - 10_000,
      });
      report.takeLines(stdout, stderr);
    },
  };
}
