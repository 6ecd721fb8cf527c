import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface JUnitResult {
  readonly owner: string;
  readonly method: string;
  /** The XML from its failure, error or skip on; null if it passed. */
  readonly problem: string | null;
}

/** Reads the XML reports that Maven, Gradle or pytest have left in a folder. */
export function junitResults(folder: string): readonly JUnitResult[] {
  return (existsSync(folder) ? readdirSync(folder) : [])
    .filter((name) => name.endsWith('.xml'))
    .flatMap((name) => readFileSync(join(folder, name), 'utf8').split('<testcase ').slice(1))
    .map((text) => ({
      owner: /\bclassname="([^"]*)"/.exec(text)![1]!,
      method: /\bname="([^"]*)"/.exec(text)![1]!,
      problem: /<(?:failure|error|skipped)\b.*/s.exec(text)?.[0] ?? null,
    }));
}
