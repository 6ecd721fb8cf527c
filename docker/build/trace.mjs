// `npm run -s trace [FOLDER] < crash.txt`: replaces the bundle positions in a stack with source positions. FOLDER has the
// source maps of the version that crashed, and defaults to dist.
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join } from 'node:path';

const folder = process.argv[2] ?? 'dist';
const maps = new Map();
let tracedCount = 0;

/** Finds the map by the bundle's name, with or without its folder. */
function mapOf(bundle) {
  const parts = bundle.split(/[/\\]+/);
  const path = [2, 1].map((count) => `${join(folder, ...parts.slice(-count))}.map`).find(existsSync);
  if (path !== undefined && !maps.has(path))
    maps.set(path, new SourceMap(JSON.parse(readFileSync(path, 'utf8'))));
  return maps.get(path);
}

function trace(position, bundle, line, column) {
  // Other packages have an index.js too.
  if (/node_modules[/\\]/.test(bundle) && !/pyralog[/\\]+dist[/\\]/.test(bundle)) return position;
  const entry = mapOf(bundle)?.findEntry(line - 1, column - 1);
  if (entry?.originalSource === undefined) return position;
  tracedCount++;
  return `${entry.originalSource.replace(/^(\.\.\/)+/, '')}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
}

process.stdout.write(readFileSync(0, 'utf8').replace(/([^\s("]+\.js):(\d+):(\d+)/g, trace));
if (tracedCount === 0) {
  console.error(`No position of the input has a source map in ${folder}.`);
  process.exitCode = 1;
}
