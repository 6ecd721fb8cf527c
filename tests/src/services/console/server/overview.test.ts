import { Input } from '../../../../../src/services/console/server/input';
import { overview } from '../../../../../src/services/console/server/overview';
import { SimulatedConsole } from './simulated-console';

test('for a day, the overview names each topic with unlimited retention that the size cap has shortened', async () => {
  const simulated = await new SimulatedConsole(1).start();
  for (const [level, topic] of Object.entries({ info: 'changes', warn: 'history' }))
    await simulated.commands.event!(level, JSON.stringify({ kind: 'size-cap', topic, message: topic }));
  const topicsAfter = async (hours: number, user = 'admin') => {
    const context = simulated.contextOf(user);
    const nowMs = context.nowMs + hours * 3_600_000;
    const { problems } = await simulated.cluster.until(overview(new Input({}), { ...context, nowMs }));
    return problems.map(({ topic }) => topic);
  };
  expect([await topicsAfter(23), await topicsAfter(25), await topicsAfter(0, 'guest')]).toEqual([
    ['history'],
    [],
    [],
  ]);
});
