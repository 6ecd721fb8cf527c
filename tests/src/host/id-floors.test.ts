import { parseIdFloors } from '../../../src/host/id-floors';

const floors = { producerId: 1, leaderEpoch: 2, schemaId: 0, fencedProducerId: 0, fencedLeaderEpoch: 0 };

test('floors that earlier releases did not write are 0', () => {
  expect(parseIdFloors('{"producerId":1,"leaderEpoch":2}')).toEqual(floors);
});

test.each(Object.keys(floors))('%s must be an integer that is not negative', (name) => {
  for (const value of [-1, 0.5, '1'])
    expect(() => parseIdFloors(JSON.stringify({ ...floors, [name]: value }))).toThrow(
      'expected the integers',
    );
});
