/** Clients that cost the guest little. They share their batches, and send them to the broker that leads all partitions. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import * as kafka from '../../../protocol';
import { buildBatch } from '../../../protocol/batch';
import { ClientConnection } from '../../../src/client/connection';
import { Client, range } from '../year/client';
import { clientPort } from './container';

export const TOPIC = 'events';
export const PORT = clientPort(1);
export const REST_PORT = 8082;

const TIMEOUT_MS = 240_000;
const IN_FLIGHT = 5;
const PRODUCE = { request: kafka.ProduceRequest, response: kafka.ProduceResponse, versionMax: 12 };
const FETCH = { request: kafka.FetchRequest, response: kafka.FetchResponse, versionMax: 12 };

/** The largest batch of librdkafka and of Java's client by default, and one between them. */
const SIZES = [900_000, 16_000, 100_000];
const BATCHES = range(7 * SIZES.length).map((index) => {
  const value = randomBytes(SIZES[index % SIZES.length]!);
  return { value, bytes: buildBatch({ records: [{ timestamp: Date.now(), key: null, value }] }) };
});

export interface Peer {
  readonly connection: ClientConnection;
  readonly socket: Socket;
}

export async function openPeer(): Promise<Peer> {
  const socket = connect({ host: '127.0.0.1', port: PORT, noDelay: true });
  const dial = (): Promise<Socket> => once(socket, 'connect').then(() => socket);
  const options = { clientId: 'load', timeoutMs: TIMEOUT_MS, dial };
  return { socket, connection: await ClientConnection.open({ host: '127.0.0.1', port: PORT }, options) };
}

/** The broker has served each of them when this resolves. */
export async function openPeers(count: number): Promise<Peer[]> {
  const peers: Peer[] = [];
  while (peers.length < count)
    peers.push(...(await Promise.all(range(Math.min(100, count - peers.length)).map(openPeer))));
  return peers;
}

/** Asks for 50 MiB, as Java's consumer does, and reads nothing. */
export function stopReading({ connection, socket }: Peer, partitionCount: number): void {
  const partitions = range(partitionCount).map((partition) => ({
    partition,
    fetchOffset: 0,
    partitionMaxBytes: 1 << 20,
  }));
  const body = { maxWaitMs: 500, minBytes: 1, maxBytes: 50 << 20, topics: [{ topic: TOPIC, partitions }] };
  socket.pause();
  // A response without records fits into the socket, so the broker gets further requests.
  for (const _ of range(IN_FLIGHT)) connection.send(FETCH, body).catch(() => {});
}

/** Every other client stops in the middle of its body. The rest ask for records, and read nothing. */
export function slowHttpClient(index: number): Socket {
  const socket = connect({ host: '127.0.0.1', port: REST_PORT }).on('error', () => {});
  const post = `Content-Type: application/vnd.kafka.binary.v2+json\r\nContent-Length: 1000000\r\n\r\n`;
  if (index % 2 === 0) {
    socket.write(`POST /topics/${TOPIC} HTTP/1.1\r\nHost: localhost\r\n${post}`);
    socket.write(BATCHES[0]!.value);
  } else socket.write(`GET /topics/${TOPIC}/records HTTP/1.1\r\nHost: localhost\r\n\r\n`);
  return socket.pause();
}

/** Writes batches of one record, and remembers which of them the broker has acknowledged. */
export class Producers {
  acknowledgedBytes = 0;
  /** For each partition, the value at each offset. */
  readonly #acknowledged: Map<number, Buffer>[];
  /** The acknowledged batches of each size. */
  readonly counts = SIZES.map(() => 0);
  #sentCount = 0;
  #unacknowledgedCount = 0;

  constructor(readonly partitionCount: number) {
    this.#acknowledged = range(partitionCount).map(() => new Map());
  }

  #next(acks: number, batchIndex: number) {
    const index = this.#sentCount++ % this.partitionCount;
    const { bytes, value } = BATCHES[batchIndex % BATCHES.length]!;
    const topicData = [{ name: TOPIC, partitionData: [{ index, records: bytes }] }];
    return { index, value, body: { transactionalId: null, acks, timeoutMs: 30_000, topicData } };
  }

  /** Resolves with whether the batch was acknowledged. */
  async send({ connection }: Peer, batchIndex: number): Promise<boolean> {
    const { body, index, value } = this.#next(-1, batchIndex);
    const { responses } = await connection.send(PRODUCE, body);
    const { baseOffset, errorCode } = responses[0]!.partitionResponses[0]!;
    if (errorCode !== 0) return false;
    assert(!this.#acknowledged[index]!.has(baseOffset), 'Two batches were acknowledged with one offset.');
    this.#acknowledged[index]!.set(baseOffset, value);
    this.counts[batchIndex % SIZES.length]!++;
    this.acknowledgedBytes += value.length;
    return true;
  }

  /** Keeps five requests in flight on each connection, and ignores throttle times. At the end it drops the connections. */
  async flood(
    peers: readonly Peer[],
    end: Promise<unknown>,
    sizes: 'mixed' | 'large' = 'mixed',
  ): Promise<void> {
    const work = async (peer: Peer, first: number): Promise<void> => {
      // A connection keeps to one size of batches.
      for (let batchIndex = first; peer.connection.isOpen; batchIndex += SIZES.length)
        await this.send(peer, batchIndex).catch((error) => assert(!peer.connection.isOpen, error));
    };
    const step = sizes === 'large' ? SIZES.length : 1;
    const working = Promise.all(
      peers.flatMap((peer, at) => range(IN_FLIGHT).map(() => work(peer, at * step))),
    );
    await Promise.race([end, working]);
    console.log(
      `  ${peers.filter(({ connection }) => connection.isOpen).length} producers are still connected`,
    );
    for (const { socket } of peers) socket.resetAndDestroy();
    await working;
  }

  /** Sends with acks=0 as fast as the sockets take it. A last batch with acks=all shows that the broker has read the others. */
  async floodUnacknowledged(peers: readonly Peer[], durationMs: number): Promise<void> {
    const endMs = performance.now() + durationMs;
    const work = async (peer: Peer, first: number): Promise<void> => {
      for (let batchIndex = first; performance.now() < endMs; batchIndex += SIZES.length) {
        await peer.connection.sendOnly(PRODUCE, this.#next(0, batchIndex).body);
        this.#unacknowledgedCount++;
      }
      assert(await this.send(peer, 1), 'The batch after those with acks=0 was refused.');
    };
    await Promise.all(peers.map(work));
  }

  /** Reads the topic, and returns the number of records that had to be in it. @param ports  The leader of each partition. */
  async verify(ports: readonly number[]): Promise<number> {
    let [acknowledgedCount, storedCount] = [0, 0];
    for (const port of new Set(ports)) {
      const client = await Client.open(port, 'verifier');
      for (const [partition, values] of this.#acknowledged.entries()) {
        if (ports[partition] !== port) continue;
        const missing = new Map(values);
        await client.read(TOPIC, partition, 0, ({ offset, value }) => {
          storedCount++;
          if (missing.get(offset)?.equals(value!)) missing.delete(offset);
        });
        assert.deepEqual([...missing.keys()], [], `Partition ${partition} has lost acknowledged records.`);
        acknowledgedCount += values.size;
      }
      client.close();
    }
    assert(acknowledgedCount > 0, 'No record was acknowledged.');
    const expectedCount = acknowledgedCount + this.#unacknowledgedCount;
    assert(storedCount >= expectedCount, `Only ${storedCount} of ${expectedCount} records are stored.`);
    return expectedCount;
  }
}
