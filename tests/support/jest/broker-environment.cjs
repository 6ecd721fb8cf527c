// For test files that spawn brokers: a failed test, also one that timed out, reports their logs.
// The file names this environment in its docblock and calls `watchBrokers` of tests/support/watch-brokers.ts.
const { TestEnvironment } = require('jest-environment-node');

module.exports = class BrokerEnvironment extends TestEnvironment {
  handleTestEvent({ name, test }) {
    const logs = name === 'test_fn_failure' ? this.global.brokerLogs?.() : '';
    if (logs) test.errors.push({ message: logs, stack: logs });
  }
};
