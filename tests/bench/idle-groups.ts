/**
 * Measures idle replicated partitions: three nodes in one process, on the real disk, with
 * `--groups` partitions of three replicas and one record in each. Prints the memory and processor
 * time of one more idle replica.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PeerIdentity, PeerListener, PeerState, Peers, RaftMessage } from '../../src/cluster/types';
import { nodeHost } from '../../src/host/node/host';
import { PartitionRegistry } from '../../src/partition/hosted/partitions';
import { PartitionDriver } from '../../src/partition/replica/driver';
import { ownedMemory } from '../../src/partition/types';
import { type LogKey, type LogStore, nodeDisk, openLogStore } from '../../storage';
import { lineLogger, textBatch, topicConfig } from '../support/fixtures';

const TOPIC_ID = '11111111-1111-4111-8111-111111111111';

/** Connects all nodes within the process. */
class NearPeers implements Peers {
  listener: PeerListener | null = null;

  constructor(
    readonly self: PeerIdentity,
    readonly all: Map<number, NearPeers>,
  ) {
    all.set(self.nodeId, this);
  }

  peer(nodeId: number): PeerState | undefined {
    const identity = this.all.get(nodeId)?.self;
    return identity && { identity, isHeard: true, hearsUs: true, remoteAddress: '', unsentSizeBytes: 0 };
  }

  *peers(): Generator<PeerState> {
    for (const nodeId of this.all.keys()) yield this.peer(nodeId)!;
  }

  send(key: LogKey, message: RaftMessage): void {
    setImmediate(() => this.all.get(message.to.nodeId)?.listener?.onMessage(key, message));
  }

  whenRoom(_nodeId: number, _sizeBytesMax: number, run: () => void): void {
    setImmediate(run);
  }
  doubt(): void {}
  tell(): void {}
  ask(): void {}
  onTold(): void {}
  onAsked(): void {}
}

interface BenchNode {
  readonly store: LogStore;
  readonly partitions: PartitionRegistry;
}

function open(directory: string, nodeId: number, all: Map<number, NearPeers>): Promise<BenchNode> {
  const host = nodeHost(nodeDisk(directory, () => performance.now()));
  const driver = new PartitionDriver(host);
  const incarnation = 'first';
  return new Promise((fulfil, reject) => {
    openLogStore(
      host.disk,
      {
        ...driver.storeEvents,
        identityIfNew: { clusterId: 'cluster', nodeId, incarnation },
        timers: host.monotonic,
        journal: { fileSizeBytes: 4 << 20, bypassSizeBytesMin: 100 << 10, lazySizeBytesMax: 1 << 20 },
        onNotice: () => {},
      },
      (error, store) => {
        if (error !== null) return reject(error);
        const peers = new NearPeers({ nodeId, incarnation, bootId: 'boot' }, all);
        const partitions = new PartitionRegistry({ host, store, driver, logger: lineLogger(), peers });
        peers.listener = partitions.peerListener;
        fulfil({ store, partitions });
      },
    );
  });
}

const wait = (ms: number): Promise<void> => new Promise((fulfil) => setTimeout(fulfil, ms));

interface Memory {
  readonly objects: number;
  readonly buffers: number;
  readonly resident: number;
}

async function memory(): Promise<Memory> {
  // Longer than all timers of ten seconds, and until the engine has released unused memory.
  await wait(25_000);
  for (let round = 0; round < 4; round++) {
    global.gc!();
    await wait(50);
  }
  const { heapUsed, arrayBuffers, rss } = process.memoryUsage();
  return { objects: heapUsed, buffers: arrayBuffers, resident: rss };
}

async function main(): Promise<void> {
  const at = process.argv.indexOf('--groups');
  const groupCount = at < 0 ? 3000 : Number(process.argv[at + 1]);
  const directory = mkdtempSync(join(tmpdir(), 'idle-groups-'));
  try {
    const all = new Map<number, NearPeers>();
    const nodes = await Promise.all([1, 2, 3].map((id) => open(join(directory, `${id}`), id, all)));
    const voters = [1, 2, 3].map((nodeId) => ({ nodeId, incarnation: 'first' }));
    const config = topicConfig();
    const make = async (index: number): Promise<void> => {
      const replicas = [0, 1, 2].map((offset) => ((index + offset) % 3) + 1);
      const spec = { topicId: TOPIC_ID, topicName: 't', index, replicas, config, voters };
      for (const { partitions } of nodes) partitions.create(spec, () => {});
      const request = { acks: -1, timeoutMs: 10_000, apiVersion: 9, origin: 'client' } as const;
      for (let errorCode = -1; errorCode !== 0; ) {
        const leader = nodes
          .map(({ partitions }) => partitions.get(TOPIC_ID, index)!)
          .find((replica) => replica.isReady);
        if (leader === undefined) {
          await wait(5);
          continue;
        }
        // On a busy machine there may be a second election.
        errorCode = await new Promise<number>((answered) => {
          const records = textBatch('a=1');
          leader.append(
            { ...request, records, lease: ownedMemory },
            { ordered() {}, done: (outcome) => answered(outcome.errorCode) },
          );
        });
      }
    };
    const makeAll = async (from: number, to: number): Promise<void> => {
      for (let at = from; at < to; at += 100) {
        await Promise.all(Array.from({ length: Math.min(100, to - at) }, (_, next) => make(at + next)));
      }
    };
    // The first half warms up everything that does not grow.
    await makeAll(0, groupCount / 2);
    const before = await memory();
    await makeAll(groupCount / 2, groupCount);
    const after = await memory();
    const each = (name: keyof Memory): string =>
      (((after[name] - before[name]) * 2) / (3 * groupCount)).toFixed(0);
    process.stdout.write(
      `${groupCount} groups, bytes for each replica: ${each('objects')} objects, ${each('buffers')} buffers, ${each('resident')} resident\n`,
    );
    for (const { partitions } of nodes) partitions.close();
    await Promise.all(nodes.map(({ store }) => new Promise((closed) => store.close(closed))));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

void main();
