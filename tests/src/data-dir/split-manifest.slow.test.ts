import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeRequest, ProduceRequest, ProduceResponse } from '../../../protocol';
import { backUp } from '../../../src/data-dir/backup';
import { Broker } from '../../../src/embedded';
import { Connection } from '../../differential/client';
import { decodeReply } from '../../support/memory-client';
import { numbersBelow, writeNumbers } from '../../support/numbered-records';
import { batch } from '../../support/topics';

const PRODUCER_COUNT = 3_000;
const config = { 'journal.file.bytes': 1 << 20, 'num.partitions': 1 };
const versionOf = (directory: string): number => readFileSync(join(directory, 'manifest')).readUInt32LE(4);

/** Sends the first batch of each producer, and returns their offsets. */
async function sendFirstBatches({ bootstrapServers }: Broker): Promise<number[]> {
  const connection = await Connection.open('127.0.0.1', Number(bootstrapServers.split(':').at(-1)));
  const record = { timestamp: Date.now(), value: Buffer.alloc(1) };
  const frames = numbersBelow(PRODUCER_COUNT).flatMap((number) => {
    const records = batch([record], { producerId: 1_000 + number, producerEpoch: 0, baseSequence: 0 });
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
    return encodeRequest(
      ProduceRequest,
      11,
      { correlationId: number, clientId: 'test' },
      { acks: -1, timeoutMs: 60_000, topicData },
    );
  });
  connection.send(Buffer.concat(frames));
  const offsets: number[] = [];
  while (offsets.length < PRODUCER_COUNT) {
    const outcome = await connection.receive(60_000);
    if (!('payload' in outcome)) throw new Error(`No response: ${outcome.kind}`);
    offsets.push(
      Number(
        decodeReply(ProduceResponse, 11, outcome.payload).responses[0]!.partitionResponses[0]!.baseOffset,
      ),
    );
  }
  connection.close();
  return offsets;
}

test('the backup of a running broker with a split manifest knows all producers', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-split-'));
  const [data, copy] = [join(folder, 'data'), join(folder, 'copy')];
  let broker = await Broker.start({ config, storage: { directory: data } });
  try {
    await writeNumbers(broker.bootstrapServers, 't', (count) => count < 1);
    const offsets = numbersBelow(PRODUCER_COUNT).map((number) => number + 1);
    expect(await sendFirstBatches(broker)).toEqual(offsets);
    await writeNumbers(broker.bootstrapServers, 'filler', () => versionOf(data) === 1, 50_000);
    expect(await backUp(data, copy)).toMatchObject({ isWhole: true, foreign: [] });
    await broker.stop();
    expect([versionOf(data), versionOf(copy)]).toEqual([2, 2]);

    broker = await Broker.start({ config, storage: { directory: copy } });
    await writeNumbers(broker.bootstrapServers, 't', (count) => count < 1);
    expect(await sendFirstBatches(broker)).toEqual(offsets);
  } finally {
    await broker.stop();
    rmSync(folder, { recursive: true });
  }
});
