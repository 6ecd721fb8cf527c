// Builds the console's page for browsers, and wraps its files in one CommonJS module. The broker loads that module at
// the first request for the page, with `require('bundle:console-page.js')`.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';

const FOLDER = 'src/services/console/page';

/** Returns what esbuild would for the module, so that the package and the executable treat it like a feature. */
export async function buildPage({ absWorkingDir, outdir }) {
  const { outputFiles, metafile } = await build({
    absWorkingDir,
    entryPoints: { script: 'src/services/console/page/main.tsx', style: `${FOLDER}/styles/all.css` },
    outdir,
    bundle: true,
    minify: true,
    format: 'iife',
    target: ['chrome123', 'firefox128', 'safari17.5'],
    write: false,
    metafile: true,
    logLevel: 'warning',
  });
  const built = (name) => outputFiles.find(({ path }) => path.endsWith(name)).text;
  const read = (name) => readFileSync(join(absWorkingDir, FOLDER, name), 'utf8');
  const files = {
    'index.html': { type: 'text/html; charset=utf-8', text: read('index.html') },
    'console.js': { type: 'text/javascript; charset=utf-8', text: built('script.js') },
    'console.css': { type: 'text/css; charset=utf-8', text: built('style.css') },
    'icon.svg': { type: 'image/svg+xml', text: read('icon.svg') },
  };
  const contents = Buffer.from(`module.exports = ${JSON.stringify(files, null, 2)};\n`);
  return { outputFiles: [{ path: join(outdir, 'console-page.js'), contents }], metafile };
}
