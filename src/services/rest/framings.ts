/** The framings of topics, for the requests of the HTTP API and the console that write to them. */
import type { Codecs } from '../../../protocol/batch';
import type { Cluster } from '../../client/cluster';
import { findTopicFraming } from '../../client/registry/topic-framing';
import { chargedCodecs } from '../../http/charged-codecs';
import type { MemoryAccount } from '../../http/memory';
import type { TopicFraming } from '../../schema/frame-writer';
import type { Side } from '../../schema/framing';
import type { RestSchemas } from './context';

const BATCH_SIZE_BYTES_MAX = 16 * 1024 * 1024;
const FETCH_SIZE_BYTES_MAX = 256 * 1024;
const CACHED_MS = 5_000;
const CACHED_MAX = 2_000;

export interface FramingReader {
  readonly cluster: Cluster;
  readonly codecs: Codecs;
  readonly memory: MemoryAccount;
  readonly schemas: RestSchemas;
}

/**
 * A producer often has no Read permission, so `cluster` and `schemas` have the broker's own permissions. Call this only
 * for a principal that may write to the topic. null also stands for a topic that a standalone proxy may not read.
 */
export async function readTopicFraming(
  { cluster, codecs, memory, schemas }: FramingReader,
  topic: string,
  side: Side,
): Promise<TopicFraming | null> {
  const subject = `${topic}-${side}`;
  const find = () =>
    findTopicFraming({
      cluster,
      topic,
      side,
      schemas: {
        subjectsOf: (name) => schemas.subjectsOf(name, subject),
        async load(name) {
          const found =
            typeof name === 'string'
              ? await schemas.byGuid(name)
              : ((await schemas.byId(name, subject)) ?? (await schemas.byId(name, '')));
          return found?.parsed ?? null;
        },
      },
      reading: {
        limits: {
          batchSizeBytesMax: Math.min(BATCH_SIZE_BYTES_MAX, memory.batchSizeBytesMax),
          headersMax: 10_000,
        },
        codecs: chargedCodecs(codecs, memory),
        onFetched: (sizeBytes) => memory.charge('fetch', sizeBytes),
        sizeBytesMax: FETCH_SIZE_BYTES_MAX,
      },
    });
  const found = await memory.retrying(find).finally(() => memory.release('fetch'));
  return found === 'denied' ? null : found;
}

type Lookup = Promise<TopicFraming | null>;

/** Reads each side of a topic at most once in a few seconds, however many requests write to it. */
export class TopicFramings {
  readonly #entries = new Map<string, { untilMs: number; readonly found: Lookup }>();

  constructor(private readonly nowMs = () => performance.now()) {}

  async get(topic: string, side: Side, read: () => Lookup): Lookup {
    const key = `${side} ${topic}`;
    const cached = this.#entries.get(key);
    // The read of another request can fail for its own reasons, such as its memory limit.
    if (cached !== undefined && cached.untilMs > this.nowMs()) return cached.found.catch(read);
    this.#entries.delete(key);
    if (this.#entries.size >= CACHED_MAX) this.#entries.delete(this.#entries.keys().next().value!);
    const entry = { untilMs: this.nowMs() + CACHED_MS, found: read() };
    this.#entries.set(key, entry);
    try {
      return await entry.found;
    } catch (error) {
      entry.untilMs = 0;
      throw error;
    }
  }
}
