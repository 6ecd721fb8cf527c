import { Turns } from '../../../../src/replicated/schema-log/turns';
import { Lifetime, Scheduler, simulatedMonotonicClock } from '../../../sim/scheduler';

test('brokers take turns in the order of arrival, and a turn that is not ended expires', () => {
  const scheduler = new Scheduler();
  const turns = new Turns(simulatedMonotonicClock(scheduler, new Lifetime()));
  const began: number[] = [];
  const take = (nodeId: number): void => turns.take(nodeId, () => began.push(nodeId));
  for (const nodeId of [1, 2, 3]) take(nodeId);
  turns.end(3);
  expect(began).toEqual([1]);
  turns.end(1);
  take(1);
  expect(began).toEqual([1, 2]);
  scheduler.advance(1_001);
  expect(began).toEqual([1, 2, 3, 1]);
});
