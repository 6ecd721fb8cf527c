// `npm run test:stock`: the tests without the two optimizations that use jest's internals, which could hide a failure.
const { join } = require('node:path');
const { runtime: _runtime, setupFilesAfterEnv, ...config } = require('../../../package.json').jest;

module.exports = {
  ...config,
  rootDir: join(__dirname, '../../..'),
  setupFilesAfterEnv: setupFilesAfterEnv.filter((path) => !path.endsWith('lazy-expect.ts')),
  // That file tests the optimizations.
  testPathIgnorePatterns: [...config.testPathIgnorePatterns, 'set-up\\.test\\.ts$'],
};
