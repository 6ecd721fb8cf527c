/** A temporary folder for the test file that imports this, and the warnings of its current test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Files, writeFiles } from './kafka-files';

const work = mkdtempSync(join(tmpdir(), 'pyralog-migration-'));
afterAll(() => rmSync(work, { recursive: true, force: true }));

/** A new directory with these files. */
export const create = (...parts: Files[]): string =>
  writeFiles(mkdtempSync(join(work, 'case-')), Object.assign({}, ...parts));

/** The paths of directories from `create` are replaced by `DIR`. */
export const warnings: string[] = [];
export const warn = (message: string): void =>
  void warnings.push(message.replaceAll(work, '').replace(/[/\\]case-\w+/g, 'DIR'));
beforeEach(() => {
  warnings.length = 0;
});
