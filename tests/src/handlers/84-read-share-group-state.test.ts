import { ErrorCode } from '../../../protocol';
import { StateClient } from '../../support/share-states';

test('returns the state, and from then on refuses earlier leaders', async () => {
  const client = await StateClient.start();
  expect(await client.read(1)).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST });
  await client.initialize(1, 5);
  const held = { firstOffset: 6, lastOffset: 7, deliveryState: 0, deliveryCount: 2 };
  await client.write(1, 1, 5, [held]);
  expect(await client.read(4)).toMatchObject({
    errorCode: 0,
    stateEpoch: 1,
    startOffset: 5,
    stateBatches: [held],
  });
  expect(await client.read(3)).toMatchObject({ errorCode: ErrorCode.FENCED_LEADER_EPOCH });
  expect(await client.write(1, 3, 6, [])).toMatchObject({ errorCode: ErrorCode.FENCED_LEADER_EPOCH });
});
