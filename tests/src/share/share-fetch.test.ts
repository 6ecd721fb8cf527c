import assert from 'node:assert/strict';
import { FetchMemory, ResponseBudget } from '../../../src/partition/fetch-memory';
import type { Fetched } from '../../../src/share/share-fetch';
import { textBatch } from '../../support/fixtures';
import { Reply, TOPIC_ID } from '../../support/partition-world';
import { heldText, ShareWorld } from './share-world';

const MEMORY_BYTES = 1 << 20;
let world: ShareWorld;
let memory: FetchMemory;

beforeEach(() => {
  world = new ShareWorld();
  memory = new FetchMemory(world.partitions.machine.host, MEMORY_BYTES);
  world.take('m');
});

/** Returns the function that frees the memory. */
function fillMemory(): () => void {
  const others = [new ResponseBudget(memory), new ResponseBudget(memory)];
  for (const budget of others) budget.admitsBatch(MEMORY_BYTES * (7 / 8));
  return () => {
    for (const budget of others) budget.release();
  };
}

function startFetch() {
  const reply = new Reply<readonly Fetched[]>();
  const partitions = [{ topicId: TOPIC_ID, partition: 0 }];
  const limits = { recordCountMax: 9, batchSize: 9, isStrict: false, sizeBytesMin: 1, sizeBytesMax: 1_000 };
  const fetch = world.shares.fetch(
    { groupId: 'g', memberId: 'm', partitions, ...limits, waitMs: 0, budget: new ResponseBudget(memory) },
    reply.take,
    assert.ifError,
  );
  const stateAfter = (durationMs: number): string => {
    world.partitions.pass(durationMs);
    return reply.isThere ? heldText(reply.value!) : 'waiting';
  };
  return { stateAfter, fetch };
}

test('a fetch without records does not wait for memory', () => {
  fillMemory();
  expect(startFetch().stateAfter(100)).toBe('');
});

describe('a fetch with records', () => {
  beforeEach(() => {
    world.partitions.append(world.log, textBatch('a'));
  });

  test('waits for memory, and keeps only what its response needs', () => {
    const free = fillMemory();
    const { stateAfter } = startFetch();
    expect(stateAfter(100)).toBe('waiting');
    free();
    expect([stateAfter(100), memory.usedBytes]).toEqual(['0:a', textBatch('a').length]);
  });

  test('gives up after 5 s without memory', () => {
    fillMemory();
    const { stateAfter } = startFetch();
    expect([stateAfter(4_900), stateAfter(200)]).toEqual(['waiting', '']);
  });

  test('takes no memory after it is cancelled', () => {
    const free = fillMemory();
    const { stateAfter, fetch } = startFetch();
    stateAfter(100);
    fetch.cancel();
    free();
    expect([memory.usedBytes, world.take('other')]).toEqual([0, '0:a']);
  });
});
