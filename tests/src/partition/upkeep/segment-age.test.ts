import { momentOf } from '../../../../src/partition/upkeep/segment-age';
import { createWorld, SimulatedMachine } from '../../../sim/host';

test('a moment ahead is the one that both clocks reach after that time', () => {
  const machine = new SimulatedMachine(createWorld(1));
  const ahead = momentOf(machine.host, 500);
  machine.brokerTime.advance(500);
  expect(momentOf(machine.host)).toEqual(ahead);
});
