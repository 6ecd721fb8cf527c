/** Checks the Go example of src/testkits/go, and runs it outside the checkout together with the manual's. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { writeExamples } from '../examples';
import { run, runOk } from '../process';
import { runSuites } from '../runner';
import type { Suite } from '../suite';

const SOURCES = 'src/testkits/go';
const env = { GOTOOLCHAIN: 'local', GOFLAGS: '-trimpath', PYRALOG_EXECUTABLE: resolve('dist/pyralog.js') };

const suite: Suite = {
  name: 'testkit-go',
  programs: ['go', 'gofmt'],
  timeoutMs: 600_000,
  broker: null,
  prepare: async () => {
    await runOk('go', ['mod', 'download'], { cwd: SOURCES, env, timeoutMs: 300_000 });
  },
  run: async ({ report }) => {
    const cwd = mkdtempSync(join(tmpdir(), 'pyralog-go-'));
    const at = { cwd, env, timeoutMs: 280_000 };
    try {
      cpSync(SOURCES, cwd, { recursive: true });
      writeExamples('docs/start/other-languages.md', 'go', cwd);
      await report.case('gofmt', async () => assert.equal(await runOk('gofmt', ['-d', '.'], at), ''));
      await report.case('go vet', async () => void (await runOk('go', ['vet', '.'], at)), at.timeoutMs);
      const { code, stdout, stderr } = await run('go', ['test', '-count=1', '-v', '.'], at);
      const passed = [...stdout.matchAll(/^--- PASS: (\w+) \(([\d.]+)s\)/gm)];
      for (const [, name, seconds] of passed) report.pass(name!, Number(seconds) * 1000);
      if (code !== 0 || passed.length === 0) report.fail('go test', stdout + stderr);
    } finally {
      rmSync(cwd, { recursive: true, force: true });
    }
  },
};

runSuites([suite], []);
