// Jest's own test runner, after worker.ts has prepared the environment, whichever one the test file names.
const runTests = require('jest-circus/runner');

module.exports = (globalConfig, config, environment, ...rest) => {
  globalThis.prepareEnvironment(environment);
  return (runTests.default ?? runTests)(globalConfig, config, environment, ...rest);
};
