import { readConnect } from '../../../../src/client/cdc/connectors';
import { Input } from '../../../../src/services/console/server/input';
import { calls } from '../../../../src/services/console/server/routes';
import { SimulatedConsole } from '../../services/console/server/simulated-console';

test('a worker counts as gone only for a client that sees all groups', async () => {
  const simulated = await new SimulatedConsole(1).start();
  const { cluster, commands } = simulated;
  await cluster.until(calls['topic/create'](new Input({ topic: 'status' }), simulated.contextOf()));
  await cluster.until(commands.put!('status', 'status-connector-c {"state":"RUNNING","worker_id":"a:8083"}'));
  await cluster.until(commands.allow!('reader', 'READ TOPIC status'));
  const stateFor = async (user: string) =>
    (await cluster.until(readConnect(simulated.contextOf(user).cluster, { known: new Map() }))).connectors[0]!
      .state;
  expect([await stateFor('admin'), await stateFor('reader')]).toEqual(['LOST', 'RUNNING']);
});
