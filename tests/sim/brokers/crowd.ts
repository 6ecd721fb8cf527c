/**
 * Consumers that catch up, follow, pause and leave, on one broker with small buffers. None may be disconnected or miss a
 * record, the buffers must stay within their limits, and nothing may remain in them afterwards.
 */
import type { Connection } from '../../../src/server/connection';
import { FetchLoop } from '../../support/fetch-loop';
import { leakedBytes } from '../../support/leaked-bytes';
import { elapse } from '../../support/memory-client';
import { type SimulatedBroker, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';
import { SeededRandom } from '../random';
import type { SeedReport } from '../seed-program';
import { check } from '../violation';

const MIB = 1 << 20;
const ROUND_COUNT = 8;
/** Together, the pauses of a consumer stay below the time after which a client gives up its request. */
const ROUND_MS_MAX = 2_000;

export async function runCrowd(seed: number): Promise<SeedReport> {
  const crowd = new Crowd(seed);
  const failure = await crowd.play().then(
    () => null,
    (error: Error) => `crowd: ${error.message}`,
  );
  return { counts: crowd.counts, failure, lines: crowd.broker.lines, traceHash: null };
}

class Crowd {
  readonly counts = { crowdConsumers: 0, crowdFetches: 0, crowdPauses: 0 };
  broker!: SimulatedBroker;
  readonly #random: SeededRandom;
  readonly #partitionCount: number;
  readonly #valueSizeBytesMax: number;
  readonly #consumers: FetchLoop[] = [];
  #recordCount = 0;

  constructor(private readonly seed: number) {
    this.#random = new SeededRandom(seed);
    this.#partitionCount = this.#random.between(1, 12);
    this.#valueSizeBytesMax = this.#random.pick([50_000, 600_000, 1_500_000]);
  }

  async play(): Promise<void> {
    const random = this.#random;
    const settings = {
      'socket.unsent.response.bytes': String(random.between(2, 6) * MIB),
      'max.request.memory.bytes': String(MIB / 2),
      'message.max.bytes': String(2 * MIB),
      'queued.request.bytes': String(MIB),
    };
    this.broker = await startSimulatedBroker(settings, this.seed);
    await createTopic(this.broker, 't', { partitions: this.#partitionCount });
    await this.#produce(MIB);
    if (random.chance(0.5)) this.broker = await this.broker.restart('process');
    for (let round = 0; round < ROUND_COUNT; round++) await this.#playRound();
    for (const { client } of this.#consumers) client.resumeReading();
    await this.#run(() => this.#consumers.every(({ recordCount }) => recordCount === this.#recordCount));
    while (this.#consumers.length > 0) this.#leave(0);
    await elapse(this.broker.world, 100);
    const { counters, fetchMemory, memory } = this.broker.broker.services;
    const leftBytes =
      fetchMemory.usedBytes + fetchMemory.evictedBytes + memory.table('max.request.memory.bytes').usedBytes;
    check(leftBytes === 0, () => `${leftBytes} bytes were not released`);
    const leaks = await leakedBytes(counters, (durationMs) => elapse(this.broker.world, durationMs));
    check(leaks.length === 0, () => `${leaks.join(', ')} were not released`);
  }

  async #playRound(): Promise<void> {
    const random = this.#random;
    for (let count = random.between(1, 4); count > 0; count--) await this.#join();
    if (random.chance(0.5)) this.#leave(random.below(this.#consumers.length));
    for (const { client } of this.#consumers) {
      if (random.chance(0.5)) continue;
      if (random.chance(0.4)) client.resumeReading();
      else {
        client.stopReading();
        this.counts.crowdPauses++;
      }
    }
    await this.#produce(random.below(MIB / 4));
    const { scheduler } = this.broker.world;
    const untilMs = scheduler.nowMs + random.below(random.pick([5, ROUND_MS_MAX]));
    await this.#run(() => scheduler.nowMs >= untilMs);
  }

  async #join(): Promise<void> {
    const random = this.#random;
    const options = {
      topic: 't',
      // Partitions that do not exist cost a request as much as others.
      partitionCount: random.pick([this.#partitionCount, 300]),
      version: random.pick([3, 4, 12]),
      maxWaitMs: random.pick([500, 3_000]),
      minBytes: random.pick([1, 1, MIB]),
    };
    this.#consumers.push(new FetchLoop(await this.broker.connect(), options));
    this.counts.crowdConsumers++;
  }

  #leave(position: number): void {
    const { client, fetchCount } = this.#consumers.splice(position, 1)[0]!;
    this.counts.crowdFetches += fetchCount;
    client.close();
  }

  async #produce(sizeBytes: number): Promise<void> {
    for (let leftBytes = sizeBytes; leftBytes > 0; this.#recordCount++) {
      const value = Buffer.alloc(this.#random.between(1, this.#valueSizeBytesMax));
      const partition = this.#random.below(this.#partitionCount);
      const { errorCode } = await produceTo(this.broker, 't', batch([{ value }]), { partition });
      check(errorCode === 0, () => `a Produce failed with error ${errorCode}`);
      leftBytes -= value.length;
    }
  }

  #run(isDone: () => boolean): Promise<void> {
    const { counters, fetchMemory, memory } = this.broker.broker.services;
    const requests = memory.table('max.request.memory.bytes');
    const step = (): boolean => {
      // Measured at the connections, whose responses also have headers.
      let unsentBytes = -fetchMemory.evictedBytes;
      for (const connection of counters.connections as Iterable<Connection>)
        unsentBytes += Math.max(0, connection.unsentSizeBytes - 16_384);
      const limitBytes = fetchMemory.sizeBytesMax + Math.max(this.#valueSizeBytesMax, MIB / 4);
      check(unsentBytes <= limitBytes, () => `${unsentBytes} bytes of records are unsent`);
      check(requests.usedBytes <= requests.bytes, () => `requests hold ${requests.usedBytes} bytes`);
      return isDone();
    };
    return FetchLoop.run(this.broker.world, this.#consumers, step, 120_000);
  }
}
