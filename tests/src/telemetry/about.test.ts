import { apiByKey } from '../../../protocol';
import { about } from '../../../src/telemetry/about';
import type { BrokerEvent } from '../../../src/telemetry/events';
import { startSimulatedBroker } from '../../support/simulated-broker';

test('a log line is among the events of what it is about, whatever names its text has', async () => {
  const broker = await startSimulatedBroker();
  const logger = broker.broker.services.logLevels.named('broker');
  about(logger, { topic: 'orders' }).warn('orders-0 cannot be compacted');
  about(logger, { topic: 'orders', group: 'g' }).error({ error: 'full' }, 'A record was not written');
  about(logger, { topic: 'other' }).warn('other-0 cannot be opened: "orders" or orders-1');
  logger.warn('Cannot reach the host orders-2');
  const { request, response } = apiByKey(60)!;
  const messagesOf = async (query: object): Promise<string[]> => {
    const reportQuery = Buffer.from(JSON.stringify({ name: 'events', ...query }));
    const body = { includeClusterAuthorizedOperations: false, reportQuery };
    const { report } = (await broker.request(request, response, 2, body)) as { report: Buffer };
    return (JSON.parse(report.toString()) as BrokerEvent[]).map(({ message }) => message);
  };
  expect(await messagesOf({ topic: 'orders' })).toEqual([
    'A record was not written',
    'orders-0 cannot be compacted',
  ]);
  expect(await messagesOf({ group: 'g' })).toEqual(['A record was not written']);
});
