import type { TransactionSession } from '../../../../../src/client/produce/transaction-session';
import { metrics } from '../../../../../src/services/admin/admin';
import { ProcessWatch } from '../../../../../src/services/admin/metrics/process-metrics';
import { SimulatedConsole } from '../../console/server/simulated-console';

test('an open transaction is counted, with its age and the offsets that it holds back', async () => {
  const { cluster, commands } = await new SimulatedConsole(1).start();
  const watch = new ProcessWatch();
  watch.stop();
  const figures = (): number[] => {
    const text = [...metrics({ brokers: () => [cluster.broker(1)], process: watch }).body].join('');
    const lines = text.match(/^(?:pyralog_transaction\w*|\w+laststableoffsetlag\{topic="t".*) \S+$/gm)!;
    return lines.map((line) => Math.round(Number(line.split(' ')[1])));
  };
  await cluster.until(commands.create!('t', '[[1]]'));
  const transaction = (await cluster.until(commands.begin!('id', 't'))) as TransactionSession;
  await cluster.pass(5_000);
  expect(figures()).toEqual([1, 1, 5]);
  await cluster.until(transaction.commit());
  await cluster.pass(100);
  expect(figures()).toEqual([0, 0, 0]);
});
