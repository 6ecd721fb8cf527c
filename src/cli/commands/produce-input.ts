/** Reads the input of `produce` as lists of records, each of which is about one batch. */
import { setTimeout as delay } from 'node:timers/promises';
import { HEADER_SIZE_BYTES } from '../../../protocol/batch';
import { USUAL_BATCH_SIZE_BYTES_MAX } from '../../client/produce/partition-writer';
import { encodedSizeBound } from '../../client/produce/topic-limits';
import { type Encoders, encodeRecords } from './encode-records';
import type { InputRecord, InputRecords } from './input-records';

/** How long records wait for more input to fill their batch. */
const LINGER_MS = 5;
/**
 * Records without a key go to one partition for each list. Lists therefore begin small and grow with the input, so that
 * a short one is spread too.
 */
const LIST_SIZE_BYTES_MIN = 64 * 1024;
const LIST_SIZE_BYTES_MAX = USUAL_BATCH_SIZE_BYTES_MAX - HEADER_SIZE_BYTES;
const LIST_GROWTH = 1.25;
const NO_BYTES = Buffer.alloc(0);

/** @throws ArgumentError  for an invalid line, after the records before it. */
export async function* listsOfInput(
  stream: AsyncIterable<Buffer>,
  input: InputRecords,
  encoders: Encoders | null,
): AsyncGenerator<readonly InputRecord[]> {
  let list: InputRecord[] = [];
  let [sizeBytes, sizeBytesMax] = [0, LIST_SIZE_BYTES_MIN];
  let lingerEndMs = Number.POSITIVE_INFINITY;
  const take = (): InputRecord[] => {
    const taken = list;
    [list, sizeBytes, lingerEndMs] = [[], 0, Number.POSITIVE_INFINITY];
    return taken;
  };
  function* fullLists(chunk: Buffer, isLast: boolean): Generator<InputRecord[]> {
    const records = input.add(chunk, isLast, Date.now());
    for (const record of encoders === null ? records : encodeRecords(records, encoders)) {
      const ownSizeBytes = encodedSizeBound(record);
      if (sizeBytes + ownSizeBytes > sizeBytesMax && list.length > 0) {
        sizeBytesMax = Math.min(LIST_SIZE_BYTES_MAX, Math.floor(LIST_GROWTH * sizeBytesMax));
        yield take();
      }
      list.push(record);
      sizeBytes += ownSizeBytes;
    }
  }
  const dueMs = (): number => Math.min(lingerEndMs, input.dueMs ?? Number.POSITIVE_INFINITY);
  try {
    for await (const chunk of chunksOf(stream, dueMs)) {
      yield* fullLists(chunk, false);
      if (list.length === 0) continue;
      if (chunk.length === 0) yield take();
      else lingerEndMs = Math.min(lingerEndMs, Date.now() + LINGER_MS);
    }
    yield* fullLists(NO_BYTES, true);
  } catch (error) {
    if (list.length > 0) yield take();
    throw error;
  }
  if (list.length > 0) yield take();
}

/** Yields an empty chunk whenever `dueMs` passes before more input has arrived. */
async function* chunksOf(stream: AsyncIterable<Buffer>, dueMs: () => number): AsyncGenerator<Buffer> {
  const chunks = stream[Symbol.asyncIterator]();
  for (;;) {
    const next = chunks.next();
    while (Number.isFinite(dueMs())) {
      const due = delay(Math.max(0, dueMs() - Date.now()), null, { ref: false });
      if ((await Promise.race([next, due])) !== null) break;
      yield NO_BYTES;
    }
    const { done, value } = await next;
    if (done) return;
    yield value;
  }
}
