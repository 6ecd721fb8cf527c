import { brokerLogs, forgetExitedBrokers, killBrokers } from './broker-process';

/** Kills the brokers that a jest test leaves behind, and gives their logs to jest/broker-environment.cjs. */
export function watchBrokers(): void {
  Object.assign(globalThis, { brokerLogs });
  afterEach(async () => {
    await killBrokers();
    forgetExitedBrokers();
  });
}
