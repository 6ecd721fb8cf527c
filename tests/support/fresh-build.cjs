// Every test and test program gets the bundles in dist/ through this file, so none of them runs stale code.
const { execFileSync } = require('node:child_process');
const { join } = require('node:path');
const { builtFiles, stampOf } = require('../../docker/build/stamp.cjs');

/** Builds the bundles, unless neither they nor the source have changed since the last build. */
function ensureBuilt(root) {
  if (stampOf(root).isCurrent()) return;
  execFileSync(process.execPath, [join(root, 'docker/build/build.mjs'), 'code'], { stdio: 'pipe' });
}

module.exports = { builtFiles, ensureBuilt };
