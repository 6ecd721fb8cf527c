/**
 * Tests of a running application, each with a reset: with a kit's `send` and `wait-for-records`, and with a producer and a
 * consumer that stay open. Those are KafkaJS for Node, and librdkafka for Python. The calls should take no longer. Each run
 * has a new broker, and the time in which its clients connect and join is shown, but not counted.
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

type Seconds = [calls: number, clients: number, joining: number];

runProgram(async () => {
  const { pairs = 5, tests = 100 } = readOptions({ tests: 'number', pairs: 'number' });
  await prepareEnvironment(NAME);
  const kits = [
    { name: 'Node', program: process.execPath, script: 'bench.cjs' },
    { name: 'Python', program: pythonOf(NAME), script: 'bench.py' },
  ];
  let isMet = true;
  for (const { name, program, script } of kits) {
    console.log(
      `| ${tests} tests with the calls | with open clients | ratio | opening the clients |\n| --: | --: | --: | --: |`,
    );
    const args = [join(sourceFolder(NAME), script), String(tests)];
    const ratios: number[] = [];
    while (ratios.length < pairs) {
      const output = await runOk(program, args, { env: PYTHON_KIT, timeoutMs: 600_000 });
      const [calls, clients, joining] = JSON.parse(output) as Seconds;
      ratios.push(calls / clients);
      console.log(
        `| ${calls.toFixed(2)} s | ${clients.toFixed(2)} s | ${(calls / clients).toFixed(2)} | ${joining.toFixed(2)} s |`,
      );
    }
    const median = ratios.sort((one, other) => one - other)[pairs >> 1]!;
    console.log(`The median ratio for ${name} is ${median.toFixed(2)}, and the target is at most 1.\n`);
    isMet &&= median <= 1;
  }
  return isMet ? 0 : 1;
});
