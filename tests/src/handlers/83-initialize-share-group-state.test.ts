import { ErrorCode } from '../../../protocol';
import { StateClient } from '../../support/share-states';

test('a state can be initialized again, but not with an earlier epoch', async () => {
  const client = await StateClient.start();
  expect(await client.initialize(2, 5)).toEqual({ partition: 0, errorCode: 0, errorMessage: null });
  await client.write(2, 1, 8, []);
  expect(await client.initialize(1, 3)).toMatchObject({ errorCode: ErrorCode.FENCED_STATE_EPOCH });
  expect(await client.summarize()).toMatchObject({ stateEpoch: 2, startOffset: 8 });
  expect(await client.initialize(3, 3)).toMatchObject({ errorCode: 0 });
  expect(await client.summarize()).toMatchObject({ stateEpoch: 3, startOffset: 3 });
});
