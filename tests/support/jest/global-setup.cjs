// Runs once before the tests. The workers, and the processes that tests spawn, inherit this environment.
const { mkdtempSync, rmSync } = require('node:fs');
const { join } = require('node:path');
const { ensureBuilt } = require('../fresh-build.cjs');

module.exports = function globalSetup() {
  const root = join(__dirname, '../../..');
  ensureBuilt(root);

  // tests/support/package-folder.ts installs the package here on first use.
  const folder = mkdtempSync(join(root, 'dist/test-run-'));
  process.env.PYRALOG_TEST_RUN = folder;
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

  // Tests trust only their own certificates, and with this variable Node takes about 90 ms longer to start.
  delete process.env.NODE_EXTRA_CA_CERTS;
};
