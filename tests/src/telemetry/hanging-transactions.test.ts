import { unknownToCoordinators } from '../../../src/telemetry/hanging-transactions';

test('a transaction hangs unless a coordinator knows its producer in that very partition', () => {
  const known = { topic: 't', partition: 0, producerId: 5 };
  const others = [
    { ...known, topic: 'u' },
    { ...known, partition: 1 },
    { ...known, producerId: 6 },
  ];
  expect(unknownToCoordinators([{ ...known }, ...others], [known])).toEqual(others);
});
