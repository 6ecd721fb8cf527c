import { runOk } from './process';

let building: Promise<unknown> | undefined;

/** Builds the bundles in dist/ once for all suites of a run, unless .ci/run has built everything. */
export async function buildCode(): Promise<void> {
  if (process.env.PYRALOG_IS_BUILT === '1') return;
  building ??= runOk('npm', ['run', '--silent', 'build:code']);
  await building;
}
