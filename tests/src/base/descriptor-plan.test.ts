import { planDescriptors } from '../../../src/base/descriptor-plan';

test.each([0, 1, 2])(
  'with %d API ports, all parts together leave room for the journal and links',
  (ports) => {
    for (let count = 128; count < 2 ** 21; count = Math.ceil(count * 1.1)) {
      const { apiConnections, ownCount: _own, ...others } = planDescriptors(count, ports);
      const sum = Object.values(others).reduce((all, one) => all + one, ports * apiConnections);
      expect(count - sum).toBeGreaterThanOrEqual(48);
      expect(count - sum).toBeLessThanOrEqual(512);
    }
  },
);

test.each([
  [1_024, 240, 540],
  [4_096, 1_008, 2_268],
  [20_000, 7_648, 10_146],
  [Number.POSITIVE_INFINITY, 20_000, 2 ** 31 - 1],
])('a limit of %d allows %d files and %d clients', (limit, segmentFiles, connections) => {
  expect(planDescriptors(limit - 64)).toMatchObject({ segmentFiles, connections });
});

test('between their bounds, all parts are fixed shares', () => {
  expect(planDescriptors(960, 2)).toEqual({
    segmentFiles: 240,
    ownCount: 80,
    heldConnections: 60,
    adminConnections: 40,
    apiConnections: 135,
    connections: 270,
  });
});
