/**
 * Tests of a running application, each with a reset: with `send` and `wait-for-records` of the Python kit, and with a
 * producer and a consumer of librdkafka that stay open. The calls should take no longer. Each run has a new broker, and
 * the time in which its clients connect and join is shown, but not counted.
 *
 *   --tests N   by default 100
 *   --pairs N   by default 5
 */
import { join } from 'node:path';
import { runProgram } from '../../tests/bench/brokers';
import { readOptions } from '../../tests/support/options';
import { runOk } from '../process';
import { prepareEnvironment, pythonOf } from '../python';
import { sourceFolder } from '../suite';
import { PYTHON_KIT } from './python-kit';

const NAME = 'frameworks';

runProgram(async () => {
  const { pairs = 5, tests = 100 } = readOptions({ tests: 'number', pairs: 'number' });
  await prepareEnvironment(NAME);
  const args = [join(sourceFolder(NAME), 'bench.py'), String(tests), String(pairs)];
  const output = await runOk(pythonOf(NAME), args, { env: PYTHON_KIT, timeoutMs: 1_800_000 });
  const seconds = JSON.parse(output) as [calls: number, clients: number, joining: number][];
  console.log(
    `| ${tests} tests with the calls | with open clients | ratio | opening the clients |\n| --: | --: | --: | --: |`,
  );
  for (const [calls, clients, joining] of seconds)
    console.log(
      `| ${calls.toFixed(2)} s | ${clients.toFixed(2)} s | ${(calls / clients).toFixed(2)} | ${joining.toFixed(2)} s |`,
    );
  const ratios = seconds.map(([calls, clients]) => calls / clients).sort((one, other) => one - other);
  const median = ratios[pairs >> 1]!;
  console.log(`The median ratio is ${median.toFixed(2)}, and the target is at most 1.`);
  return median <= 1 ? 0 : 1;
});
