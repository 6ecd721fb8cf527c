import { LargeBatches } from '../../../../../src/services/console/server/large-batches';

test('four requests hold large batches at a time', () => {
  const batches = new LargeBatches();
  const requests = [{}, {}, {}, {}];
  for (const request of [...requests, ...requests]) batches.reserve(request);
  expect(() => batches.reserve({})).toThrow('4 requests are already reading');
  batches.release(requests[0]!);
  expect(() => batches.reserve({})).not.toThrow();
});
