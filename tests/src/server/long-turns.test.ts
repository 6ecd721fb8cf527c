// Which requests get time while other work makes the turns of the event loop long.
import {
  encodeRequest,
  FetchRequest,
  HeartbeatRequest,
  ProduceRequest,
  ShareFetchRequest,
} from '../../../protocol';
import { EXTRA_US_MAX, PIPELINED_US_MAX, TURN_US_MAX } from '../../../src/server/turn-budget';
import { scripted, startServer } from './rig';

const header = { correlationId: 1, clientId: '' };
const poll = { maxWaitMs: 0, minBytes: 0, topics: [], forgottenTopicsData: [] };
const share = { ...poll, memberId: null, shareSessionEpoch: 0, maxRecords: 1, batchSize: 1 };
const REQUEST_US = 2_000;

test.each([
  ['Fetch', 0, encodeRequest(FetchRequest, 12, header, poll)],
  ['ShareFetch', 0, encodeRequest(ShareFetchRequest, 1, header, share)],
  [
    'Produce',
    EXTRA_US_MAX,
    encodeRequest(ProduceRequest, 9, header, { acks: 1, timeoutMs: 1, topicData: [] }),
  ],
  [
    'Heartbeat',
    EXTRA_US_MAX,
    encodeRequest(HeartbeatRequest, 4, header, { groupId: 'g', generationId: 1, memberId: 'm' }),
  ],
])(
  'after a turn of half a second, %s requests get %i µs beyond the shared budget',
  async (_name, extraUs, parts) => {
    const request = Buffer.concat(parts);
    const { handler, started } = scripted(request.readInt16BE(4));
    const { accept, host } = await startServer([handler]);
    const planned: (() => void)[] = [];
    let otherMs = 0;
    Object.assign(host, {
      endOfTurn: (run: () => void) => planned.push(run),
      monotonic: { ...host.monotonic, nowMs: () => otherMs + (started.length * REQUEST_US) / 1000 },
    });
    const usedInNextTurnUs = (): number => {
      const before = started.length;
      otherMs += 500;
      for (const run of planned.splice(0)) run();
      return (started.length - before) * REQUEST_US;
    };
    for (let count = 0; count < 100; count++) accept().deliver(request);
    usedInNextTurnUs();
    expect(usedInNextTurnUs()).toBe(TURN_US_MAX + extraUs);
  },
);

test('pipelined Produce requests of 10 kB that take 500 µs share a turn', async () => {
  const topicData = [{ name: 't', partitionData: [{ index: 0, records: Buffer.alloc(10_000) }] }];
  const parts = encodeRequest(ProduceRequest, 9, header, { acks: 1, timeoutMs: 1, topicData });
  const { handler, started } = scripted(0);
  const { accept, host } = await startServer([
    { ...handler, handle: (...given) => ({ ...handler.handle(...given), ordered: 'now' }) },
  ]);
  Object.assign(host, {
    endOfTurn() {},
    monotonic: { ...host.monotonic, nowMs: () => started.length / 2 },
  });
  const client = accept();
  for (let count = 0; count < 12; count++) client.deliver(Buffer.concat(parts));
  expect(started).toHaveLength(PIPELINED_US_MAX / 500);
});
