import { ErrorCode } from '../../../protocol';
import { StateClient } from '../../support/share-states';
import { servedVersions } from '../../support/simulated-broker';

const accepted = (firstOffset: number, lastOffset: number) => ({
  firstOffset,
  lastOffset,
  deliveryState: 2,
  deliveryCount: 1,
});

test('every version: adds to the state', async () => {
  const client = await StateClient.start();
  expect(await client.write(1, 1, 0, [])).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST });
  await client.initialize(1, 0);
  let offset = 2;
  for (const version of servedVersions(85)) {
    expect(await client.write(1, 1, 0, [accepted(offset, offset)], version)).toMatchObject({ errorCode: 0 });
    offset++;
  }
  const { stateBatches } = await client.read(1);
  expect(stateBatches).toMatchObject([accepted(2, offset - 1)]);
  await client.write(1, 1, offset, []);
  expect(await client.read(1)).toMatchObject({ startOffset: offset, stateBatches: [] });
});

test('a state epoch that is over is refused', async () => {
  const client = await StateClient.start();
  await client.initialize(2, 0);
  expect(await client.write(1, 1, 0, [])).toMatchObject({ errorCode: ErrorCode.FENCED_STATE_EPOCH });
});
