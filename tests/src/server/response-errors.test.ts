import { apiByKey } from '../../../protocol';
import { errorCounter } from '../../../src/server/response-errors';
import { BrokerCounters } from '../../../src/telemetry/counters';

test('counts error codes at every depth, each time they occur', () => {
  const counters = new BrokerCounters();
  const count = errorCounter(counters);
  const partitions = [{ errorCode: 6 }, { errorCode: 0 }, { errorCode: 3 }, { errorCode: 6 }];
  count(apiByKey(1)!, { errorCode: 0, responses: [{ partitions }, { partitions: [] }] });
  count(apiByKey(1)!, { errorCode: 70, responses: [] });
  // Left out, as handlers may do with a declared default.
  count(apiByKey(22)!, { producerId: 7 });
  expect([...counters.errors[1]!]).toEqual([
    [6, 2],
    [3, 1],
    [70, 1],
  ]);
  expect(counters.errors[22]).toBeUndefined();
});
