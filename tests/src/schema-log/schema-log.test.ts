// Reads and appends on real partitions are tested with the registry's store, and by `npm run sim -- registry`.
import { ErrorCode } from '../../../protocol';
import { decodeMessage, encodeMessage, type LogRequest } from '../../../src/schema-log/messages';
import { SchemaLog } from '../../../src/schema-log/schema-log';
import { Lifetime, Scheduler, simulatedMonotonicClock } from '../../sim/scheduler';

const request: LogRequest = {
  kind: 'append',
  topicId: 'id',
  offset: 3,
  lastEpoch: 1,
  leaderEpoch: 2,
  batches: Buffer.from('a\nb'),
};

test('a decoded message owns its batches, which may contain line ends', () => {
  const bytes = encodeMessage(request);
  const decoded = decodeMessage(bytes);
  bytes.fill(0);
  expect(decoded).toEqual(request);
});

test.each(['poll', 'read', 'take-turn', 'append'] as const)(
  'a broker without the partition rejects %s',
  (kind) => {
    const log = new SchemaLog({
      clock: simulatedMonotonicClock(new Scheduler(), new Lifetime()),
      partitions: { get: () => undefined, parkFetch: () => ({ cancel() {} }) },
      peers: null,
      otherRegistries: (done) => done([]),
    });
    const errorCodes: number[] = [];
    log.serve(1, { ...request, kind }, ({ errorCode }) => errorCodes.push(errorCode));
    expect(errorCodes).toEqual([ErrorCode.NOT_LEADER_OR_FOLLOWER]);
  },
);
