// Runs once before the tests. The workers, and the processes that tests spawn, inherit this environment.
const { mkdirSync, mkdtempSync, rmSync } = require('node:fs');
const { join } = require('node:path');

module.exports = function globalSetup() {
  // tests/support/package-folder.ts builds the package here on first use.
  const dist = join(__dirname, '../../../dist');
  mkdirSync(dist, { recursive: true });
  const folder = mkdtempSync(join(dist, 'test-run-'));
  process.env.PYRALOG_TEST_RUN = folder;
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

  // Tests trust only their own certificates, and with this variable Node takes about 90 ms longer to start.
  delete process.env.NODE_EXTRA_CA_CERTS;
};
