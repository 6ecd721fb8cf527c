/** The framings of topics, for the requests of the HTTP API and the console that write to them. */
import type { Codecs } from '../../../protocol/batch';
import type { Cluster } from '../../client/cluster';
import { findTopicFraming } from '../../client/registry/topic-framing';
import { chargedCodecs } from '../../http/charged-codecs';
import type { MemoryAccount } from '../../http/memory';
import type { TopicFraming } from '../../schema/frame-writer';
import type { Side } from '../../schema/framing';
import { Operation, Resource } from '../../security/authorizer/actions';
import type { Permissions } from '../../security/authorizer/permissions';
import type { RestSchemas } from './context';

const BATCH_SIZE_BYTES_MAX = 16 * 1024 * 1024;
const FETCH_SIZE_BYTES_MAX = 256 * 1024;
const CACHED_MS = 5_000;
const CACHED_MAX = 200;

export interface Requester {
  readonly cluster: Cluster;
  readonly codecs: Codecs;
  readonly memory: MemoryAccount;
  readonly permissions: Permissions;
  readonly schemas: RestSchemas;
}

/** Reads the topic with the requester's permissions, and within its memory. */
export async function readTopicFraming(
  { cluster, codecs, memory, permissions, schemas }: Requester,
  topic: string,
  side: Side,
): ReturnType<typeof findTopicFraming> {
  if (!permissions.sees(Operation.read, Resource.topic, topic)) return 'denied';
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
  return memory.retrying(find).finally(() => memory.release('fetch'));
}

/** Remembers one caller's results for a few seconds, so that a stream of requests does not read the topic for each. */
export class TopicFramings {
  readonly #entries = new Map<
    string,
    { readonly untilMs: number; readonly found: ReturnType<typeof findTopicFraming> }
  >();

  async get(requester: Requester, topic: string, side: Side): Promise<TopicFraming | null> {
    const key = `${side} ${topic}`;
    const cached = this.#entries.get(key);
    // A failure belongs to the request that met it, and a topic without a framing may have one by now.
    let result = cached && cached.untilMs > performance.now() ? await cached.found.catch(() => null) : null;
    if (result === null) {
      if (this.#entries.size >= CACHED_MAX) this.#entries.clear();
      const found = readTopicFraming(requester, topic, side);
      this.#entries.set(key, { untilMs: performance.now() + CACHED_MS, found });
      result = await found;
    }
    return result === 'denied' ? null : result;
  }
}
