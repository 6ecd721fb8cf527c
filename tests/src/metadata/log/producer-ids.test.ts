import { ErrorCode } from '../../../../protocol';
import type { ProducerIdBlock } from '../../../../src/metadata/controller/producer-ids';
import { ProducerIdStock } from '../../../../src/metadata/log/producer-ids';
import type { OperationResult } from '../../../../src/replicated/machine';

type Reply = (result: OperationResult<ProducerIdBlock>) => void;

function stock() {
  const requests: Reply[] = [];
  const ids: number[] = [];
  const codes: number[] = [];
  let granted = 0;
  const producerIds = new ProducerIdStock((producerIdMin, done) => {
    granted = Math.max(granted, producerIdMin);
    requests.push(done);
  });
  return {
    producerIds,
    ids,
    codes,
    requests,
    take: (count = 1) => {
      for (let at = 0; at < count; at++) {
        producerIds.take(({ errorCode, producerId }) => {
          if (errorCode === ErrorCode.NONE) ids.push(producerId);
          else codes.push(errorCode);
        });
      }
    },
    grant: (size = 1000) => {
      granted += size;
      requests.shift()!({ refused: null, response: { firstProducerId: granted - size, size } });
    },
  };
}

test('the first ids wait for a block; all waiting requests get ids of it in order', () => {
  const { take, grant, ids, requests } = stock();
  take(3);
  expect(requests.length).toBe(1);
  expect(ids).toEqual([]);
  grant();
  expect(ids).toEqual([0, 1, 2]);
  expect(requests.length).toBe(0);
});

test('the next block is requested while ids are left, and used without a gap', () => {
  const { take, grant, ids, requests } = stock();
  take();
  grant();
  take(898);
  expect(requests.length).toBe(0);
  take();
  expect(requests.length).toBe(1);
  grant();
  take(1200);
  expect(ids).toEqual(Array.from({ length: 2100 }, (_, at) => at).slice(0, ids.length));
  expect(ids.length).toBe(2000);
  grant();
  expect(ids.length).toBe(2100);
  expect(new Set(ids).size).toBe(2100);
});

test('waiting requests get a refusal, and the next one retries', () => {
  const { take, grant, ids, codes, requests } = stock();
  take(2);
  requests.shift()!({ refused: { errorCode: ErrorCode.NOT_CONTROLLER, message: '' }, response: null });
  expect(codes).toEqual([ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS]);
  take();
  grant();
  expect(ids).toEqual([0]);
});

test('a higher floor discards the block in use, and the same or a lower one does not', () => {
  const { take, grant, ids, producerIds, requests } = stock();
  for (const floor of [0, 5000, 5000, 10]) {
    producerIds.raiseFloor(floor);
    take();
    if (requests.length > 0) grant();
  }
  expect(ids).toEqual([0, 5000, 5001, 5002]);
});

test('a block that was requested before the floor rose is not used', () => {
  const { take, grant, ids, producerIds } = stock();
  take();
  producerIds.raiseFloor(5000);
  grant();
  grant();
  expect(ids).toEqual([5000]);
});
