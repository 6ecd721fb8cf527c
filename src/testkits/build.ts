/**
 * `npm run testkits [-- python|java]`: builds the kits for other languages into dist/testkits. Each has one artifact
 * with the executable for this platform, and one with JavaScript for any Node. That executable and its licenses are
 * also in dist/executable, for the release and the image; `-- executable` builds only those.
 */
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { version } from '../version';
import { buildJava } from './java/build';
import { type KitInputs, stageExecutable, stagePayload } from './programs';
import { buildPython } from './python/build';

const kits: Readonly<Record<string, (inputs: KitInputs) => unknown>> = {
  python: buildPython,
  java: buildJava,
  executable: () => {},
};

async function main(names: readonly string[]): Promise<void> {
  const unknown = names.find((name) => !Object.hasOwn(kits, name));
  if (unknown !== undefined)
    throw new Error(`Unknown kit "${unknown}". The kits are ${Object.keys(kits).join(', ')}.`);
  const outDirectory = resolve('dist', 'testkits');
  // A release must not pick up the artifacts of an earlier version.
  if (names.length === 0) rmSync(outDirectory, { recursive: true, force: true });
  mkdirSync(outDirectory, { recursive: true });
  const work = mkdtempSync(join(tmpdir(), 'pyralog-testkits-'));
  try {
    const payloadDirectory = await stagePayload(join(work, 'payload'));
    const executable = stageExecutable(resolve('dist', 'executable'), payloadDirectory);
    for (const name of names.length === 0 ? Object.keys(kits) : names)
      await kits[name]!({ executable, payloadDirectory, outDirectory, version });
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  for (const name of readdirSync(outDirectory)) console.log(join('dist', 'testkits', name));
}

main(process.argv.slice(2)).catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
