/** Sends each array of each API with N and 10 N elements, and compares the broker's CPU time and allocation. */
import { apis, type CreateTopicsResponse, zeroUuid } from '../../../protocol';
import { buildBatch } from '../../../protocol/batch';
import { cases, commonValues, initProducer, WIDE_TOPIC } from './cases';
import { type ArrayField, arrayFields, buildRequest, type Leaf } from './requests';
import { AUTHORIZER, type Cost, Target, times } from './target';

/** Linear growth is 10, quadratic growth 100. Hash tables and the garbage collector lie in between. */
const RATIO_MAX = 30;
/** Below these, a ratio is noise. */
const CPU_MS_MIN = 150;
const ALLOCATED_BYTES_MIN = 100e6;
const ATTEMPTS = 3;
/** Unknown and repeated names need no setup, so there can be more of them. */
const CHEAP_FACTOR = 3;
const GROUP_COUNT = 100;
const DENIED = 'denied';

const modes = ['existing', 'unknown', 'repeated'] as const;
type Mode = (typeof modes)[number];

const INDEX_FIELD =
  /^(index|partitions?|partitionIndex(es)?|brokerIds|replicas|producerId(Filters)?|(first|last)Offset)$/;
const batch = buildBatch({ records: [{ timestamp: Date.now(), key: null, value: Buffer.from('x') }] });

/** A broker with 10 N topics `t0`, `t1`, …, a topic with 10 N partitions, and some groups and transactional ids. */
class Fixture {
  readonly #topicIds = new Map<string, string>();
  #requestCount = 0;

  constructor(
    readonly target: Target,
    readonly size: number,
    readonly hasAuthorizer: boolean,
  ) {}

  async fill(): Promise<void> {
    const { size, target } = this;
    await this.#createTopics([WIDE_TOPIC], 10 * size);
    await this.#createTopics([DENIED], 1);
    await this.#createTopics(
      times(10 * size, (at) => `t${at}`),
      1,
    );
    const names = [WIDE_TOPIC, ...times(GROUP_COUNT, (at) => `t${at}`)];
    const topics = [
      { name: WIDE_TOPIC, partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] },
    ];
    await target.sendAll(
      'OffsetCommit',
      8,
      names.map((groupId) => ({ groupId, memberId: '', topics })),
    );
    await target.sendAll('InitProducerId', 4, names.map(initProducer));
    const partitions = times(10 * size, (partitionIndex) => ({ partitionIndex, startOffset: 0 }));
    await target.send('AlterShareGroupOffsets', 0, {
      groupId: 'shares',
      topics: [{ topicName: WIDE_TOPIC, partitions }],
    });
    if (!this.hasAuthorizer) return;
    const deny = {
      resourceName: DENIED,
      resourcePatternType: 4,
      principal: 'User:*',
      host: '127.0.0.0/8',
      operation: 2,
      permissionType: 2,
    };
    await target.send('CreateAcls', 3, {
      creations: [2, 3, 5].map((resourceType) => ({ ...deny, resourceType })),
    });
  }

  async measure(field: ArrayField, mode: Mode, count: number): Promise<Cost> {
    const { api, path, version } = field;
    const { target } = this;
    const entry = cases[api.name]!;
    const id = `id-${this.#requestCount++}`;
    const fixed = typeof entry === 'function' ? await entry({ target, id, path }) : entry;
    if (api.name === 'DeleteTopics' && mode === 'existing')
      await this.#createTopics(
        times(count, (at) => `t${at}`),
        1,
      );
    const body = buildRequest(field, count, fixed, (leaf) => this.#valueOf(leaf, mode));
    return target.measure(api.name, version, body);
  }

  #valueOf({ at, isNested, kind, name }: Leaf, mode: Mode): unknown {
    if (name in commonValues) return commonValues[name];
    switch (kind) {
      case 'bool':
        return false;
      case 'records':
        return batch;
      case 'bytes':
        return Buffer.alloc(32, 1);
      case 'string':
        return this.#nameOf(at, mode);
      case 'uuid': {
        const known = this.#topicIds.get(this.#nameOf(at, mode).replace(/-.*/, ''));
        return name === 'topicId' ? (known ?? `${zeroUuid.slice(0, 24)}${String(1e11 + at!)}`) : zeroUuid;
      }
      default:
        // Of each of many topics, partition 0 is named.
        if (at === null || isNested || mode === 'repeated' || !INDEX_FIELD.test(name)) return 0;
        // Descending and with gaps, the worst order for sorted lists.
        return mode === 'existing' ? at : 2_000_000 - 2 * at;
    }
  }

  #nameOf(at: number | null, mode: Mode): string {
    if (at === null) return WIDE_TOPIC;
    if (this.hasAuthorizer && at % 10 === 9) return mode === 'repeated' ? DENIED : `${DENIED}-${at}`;
    return { existing: `t${at}`, unknown: `u${at}`, repeated: 't0' }[mode];
  }

  async #createTopics(names: readonly string[], numPartitions: number): Promise<void> {
    for (let from = 0; from < names.length; from += 2_000) {
      const topics = names
        .slice(from, from + 2_000)
        .map((name) => ({ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }));
      const response = await this.target.send<CreateTopicsResponse>('CreateTopics', 7, {
        topics,
        timeoutMs: 120_000,
        validateOnly: false,
      });
      for (const { errorCode, name, topicId } of response!.topics)
        if (errorCode === 0) this.#topicIds.set(name, topicId);
    }
  }
}

const isSuperlinear = (small: Cost, large: Cost): boolean =>
  large.cpuMs > Math.max(CPU_MS_MIN, RATIO_MAX * small.cpuMs) ||
  large.allocatedBytes > Math.max(ALLOCATED_BYTES_MIN, RATIO_MAX * small.allocatedBytes);

const costText = ({ allocatedBytes, cpuMs }: Cost): string =>
  `${cpuMs.toFixed(0).padStart(5)} ms ${(allocatedBytes / 1e6).toFixed(0).padStart(4)} MB`;

/** Prints one line. Returns it if every attempt was superlinear. */
async function compare(fixture: Fixture, field: ArrayField, mode: Mode): Promise<string[]> {
  const count = fixture.size * (mode === 'existing' ? 1 : CHEAP_FACTOR);
  for (let attempt = 1; ; attempt++) {
    const small = await fixture.measure(field, mode, count);
    const large = await fixture.measure(field, mode, 10 * count);
    // A request that is rejected as a whole says nothing about growth.
    const isFailed = isSuperlinear(small, large) || large.outcome === 'closed';
    if (isFailed && attempt < ATTEMPTS) continue;
    const name = `${field.api.name} ${field.path}, ${mode}${fixture.hasAuthorizer ? ', authorizer' : ''}`;
    const line = `${costText(small)} |${costText(large)}  ${name}: ${large.outcome}`;
    console.log(`${isFailed ? 'FAIL' : 'ok  '}${line}`);
    return isFailed ? [line] : [];
  }
}

/** Returns the failures. */
export async function measureGrowth(size: number, isSelected: (name: string) => boolean): Promise<string[]> {
  const all = apis.flatMap(arrayFields);
  const missing = new Set(all.map(({ api }) => api.name).filter((name) => !(name in cases)));
  const failures = [...missing].map(
    (name) => `${name} has an array in its request, but no entry in cases.ts`,
  );
  // In the order of the cases, which end with the deletion of the topics.
  const fields = Object.keys(cases)
    .filter(isSelected)
    .flatMap((name) => all.filter(({ api }) => api.name === name));
  if (fields.length === 0) return failures;
  for (const hasAuthorizer of [false, true]) {
    const target = await Target.start(4_096, hasAuthorizer ? AUTHORIZER : []);
    try {
      const fixture = new Fixture(target, size, hasAuthorizer);
      await fixture.fill();
      for (const field of fields)
        for (const mode of modes) failures.push(...(await compare(fixture, field, mode)));
    } finally {
      await target.stop();
    }
  }
  return failures;
}
