/**
 * Makes the answers of two brokers comparable. Values that a broker may choose freely (ids, ports, sessions,
 * times, texts of messages) are replaced by names, numbered in the order in which they first appear. A value
 * that refers to the wrong thing therefore still differs.
 */
import { zeroUuid } from '../../protocol';
import { batchEnd, HEADER_SIZE_BYTES, nextOffsetOf } from '../../protocol/batch';
import { viewRecords } from './records-view';

/** Properties of a broker that are the same in all scenarios. */
export interface Dialect {
  readonly ports: readonly number[];
  readonly dataFolder: string | null;
  /** The number of a partition's first leader epoch. */
  readonly firstLeaderEpoch: number;
}

const UUID = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g;
/** The same in the form in which Kafka prints it. */
const SHORT_UUID = /^[\w-]{22}$/;
/** The form of unknown ids in scenarios. */
const MADE_UP = /^([0-9a-f])\1{7}-/;
const topicNames = ['name', 'topic', 'topicName'];
const SAID = '<text>';

/** Names for the values that one broker chose within one scenario. */
export class Lens {
  readonly #topicIds = new Map<string, string>();
  readonly #topicLabels = new Map<string, string>();
  readonly #uuids = new Map<string, string>();
  readonly #producerIds = new Map<unknown, string>();
  readonly #sessions = new Map<unknown, string>();
  readonly #epochs = new Map<string, number[]>();
  /** The partition that the present fields belong to, as far as it is known. */
  partition = '';

  constructor(
    readonly dialect: Dialect,
    /** Prefix of every name in the scenario. */
    readonly prefix: string,
    /** Times from here to the present are replaced by "now". */
    readonly startMs: number,
  ) {}

  topicIdOf(name: string): string {
    return this.#topicIds.get(name) ?? zeroUuid;
  }

  /** Records topic and producer ids in an answer, before it is normalised. */
  learn(api: string, value: unknown): void {
    if (Array.isArray(value)) for (const item of value) this.learn(api, item);
    if (value === null || typeof value !== 'object' || Buffer.isBuffer(value)) return;
    const fields = value as Readonly<Record<string, unknown>>;
    const id = fields.topicId;
    const name = topicNames.map((field) => fields[field]).find((text) => typeof text === 'string' && text);
    if (typeof id === 'string' && id !== zeroUuid && typeof name === 'string') this.#learnTopic(name, id);
    if (api === 'InitProducerId' && Number(fields.producerId) >= 0) {
      number(this.#producerIds, fields.producerId, 'producer');
    }
    for (const one of Object.values(fields)) this.learn(api, one);
  }

  #learnTopic(name: string, id: string): void {
    this.#topicIds.set(name, id);
    if (this.#topicLabels.has(id)) return;
    const label = `id of ${this.text(name)}`;
    const earlier = [...this.#topicLabels.values()].filter(
      (one) => one === label || one.startsWith(`${label} #`),
    );
    this.#topicLabels.set(id, earlier.length === 0 ? label : `${label} #${earlier.length + 1}`);
  }

  text(text: string): string {
    let plain = text.replaceAll(this.prefix, '~');
    for (const port of this.dialect.ports) plain = plain.replaceAll(`:${port}`, `:${this.port(port)}`);
    const { dataFolder } = this.dialect;
    if (dataFolder !== null) plain = plain.replaceAll(dataFolder, '<folder>');
    return plain.replace(UUID, (id) => this.#uuid(id));
  }

  #uuid(id: string): string {
    const topic = this.#topicLabels.get(id);
    if (topic !== undefined) return `<${topic}>`;
    if (MADE_UP.test(id)) return id;
    return number(this.#uuids, id, 'uuid');
  }

  get isCluster(): boolean {
    return this.dialect.ports.length > 2;
  }

  /** An id that the broker chose for a member. */
  memberId(id: unknown): unknown {
    return typeof id === 'string' && SHORT_UUID.test(id)
      ? number(this.#uuids, id, 'uuid')
      : this.text(`${id}`);
  }

  /** A broker's own port; each node has two. */
  port(port: number): unknown {
    const at = this.dialect.ports.indexOf(port);
    if (at < 0) return port;
    return this.isCluster ? `<port of ${Math.floor(at / 2) + 1}>` : '<port>';
  }

  /** For nodes that are chosen at random. */
  anyNode(value: unknown): unknown {
    return this.isCluster && value !== 0 && value !== -1 ? '<a node>' : value;
  }

  /**
   * In a cluster an election may take several terms: the epochs of each partition are numbered as they
   * appear, and an epoch that goes back is marked.
   */
  #counted(epoch: number, partition = this.partition): string {
    const seen = this.#epochs.get(partition) ?? [];
    this.#epochs.set(partition, seen);
    if (!seen.includes(epoch)) seen.push(epoch);
    const isBack = epoch < Math.max(...seen);
    return `<epoch ${seen.indexOf(epoch) + 1}${isBack ? ', an earlier one' : ''}>`;
  }

  leaderEpoch(epoch: number): number | string {
    const { firstLeaderEpoch } = this.dialect;
    if (this.isCluster && epoch >= 0) return this.#counted(epoch);
    if (epoch < 0 || firstLeaderEpoch === 0) return epoch;
    return epoch < firstLeaderEpoch ? `<${epoch} before the first>` : epoch - firstLeaderEpoch;
  }

  /**
   * The epoch in which a coordinator leads its partition; scenarios that write
   * markers themselves start at 50.
   */
  coordinatorEpoch(epoch: number): number | string {
    if (epoch >= 50) return epoch;
    return this.isCluster && epoch >= 0 ? this.#counted(epoch, 'coordinator') : this.leaderEpoch(epoch);
  }

  producerId(id: unknown): unknown {
    return this.#producerIds.get(id) ?? id;
  }

  session(id: unknown): unknown {
    return id === 0 ? 0 : number(this.#sessions, id, 'session');
  }

  moment(value: unknown): unknown {
    const ms = Number(value);
    return ms >= this.startMs && ms <= Date.now() + 60_000 ? '<now>' : value;
  }
}

function number(names: Map<unknown, string>, key: unknown, what: string): string {
  const known = names.get(key);
  if (known !== undefined) return known;
  const name = `<${what} ${names.size + 1}>`;
  names.set(key, name);
  return name;
}

type Rule = (value: unknown, lens: Lens) => unknown;

const leaderEpoch: Rule = (value, lens) => lens.leaderEpoch(Number(value));
const moment: Rule = (value, lens) => lens.moment(value);
const said: Rule = (value) => (value === null ? null : SAID);
const positive =
  (name: string): Rule =>
  (value) =>
    Number(value) > 0 ? name : value;

/** Rules for field names that have the same meaning in every message. */
const rules: Readonly<Record<string, Rule>> = {
  clusterId: (value) => (value === null ? null : '<cluster>'),
  port: (value, lens) => lens.port(Number(value)),
  controllerId: (value, lens) => lens.anyNode(value),
  leaderEpoch,
  currentLeaderEpoch: leaderEpoch,
  coordinatorEpoch: (value, lens) => lens.coordinatorEpoch(Number(value)),
  // In the diverging epoch of a Fetch answer.
  epoch: leaderEpoch,
  // The set of in-sync replicas, without the order in which they joined.
  isrNodes: (value) => [...(value as readonly number[])].sort(),
  producerId: (value, lens) => lens.producerId(value),
  sessionId: (value, lens) => lens.session(value),
  timestamp: moment,
  logAppendTimeMs: moment,
  lastTimestamp: moment,
  lastFetchTimestamp: moment,
  lastCaughtUpTimestamp: moment,
  transactionStartTimeMs: moment,
  finalizedFeaturesEpoch: (value) => (Number(value) >= 0 ? '<epoch>' : value),
  memberId: (value, lens) => (value === null ? null : lens.memberId(value)),
  throttleTimeMs: positive('<wait>'),
  errorMessage: said,
  topicErrorMessage: said,
  batchIndexErrorMessage: said,
  documentation: (value) => (value === null || value === '' ? null : SAID),
  logDir: (value) => (value === '' ? value : '<folder>'),
  totalBytes: positive('<bytes>'),
  usableBytes: positive('<bytes>'),
};

/**
 * Rules for fields of single APIs. The length of the metadata log is left out, since clients do not read it.
 */
const rulesOfApi: Readonly<Record<string, Readonly<Record<string, Rule>>>> = {
  // The coordinator is chosen at random when the topic for groups or transactions is created.
  FindCoordinator: {
    nodeId: (value, lens) => lens.anyNode(value),
    port: (value, lens) => lens.anyNode(lens.port(Number(value))),
  },
  DescribeQuorum: {
    leaderId: (value, lens) => lens.anyNode(value),
    leaderEpoch: positive('<leader epoch>'),
    highWatermark: positive('<offset>'),
    logEndOffset: positive('<offset>'),
  },
  // Of the topology, whose endpoints are those of applications.
  StreamsGroupDescribe: { epoch: (value) => value, port: (value) => value },
};

/** Lists of single APIs that Kafka takes out of a hash table: their order means nothing. */
const setsOfApi: Readonly<Record<string, readonly string[]>> = {
  AlterClientQuotas: ['entries'],
  DescribeClientQuotas: ['entries', 'values'],
  ConsumerGroupHeartbeat: ['topicPartitions', 'partitions'],
  ConsumerGroupDescribe: ['groups', 'members', 'subscribedTopicNames', 'topicPartitions', 'partitions'],
  StreamsGroupHeartbeat: ['activeTasks', 'partitionsByUserEndpoint', 'activePartitions', 'standbyPartitions'],
  StreamsGroupDescribe: ['groups', 'members', 'clientTags', 'topicConfigs'],
};

/** Replaces everything in an answer that a broker may choose freely by a name. */
export function normalise(value: unknown, lens: Lens, api = '', field = ''): unknown {
  if (value === null || value === undefined) return null;
  const rule = rulesOfApi[api]?.[field] ?? rules[field];
  if (rule !== undefined) return rule(value, lens);
  if (Buffer.isBuffer(value)) return field === 'records' ? viewRecords(value, lens) : bytesText(value, lens);
  if (typeof value === 'string') return lens.text(value);
  if (typeof value === 'bigint') return String(value);
  if (Array.isArray(value)) {
    const items = value.map((item) => normalise(item, lens, api));
    if (setsOfApi[api]?.includes(field) !== true) return items;
    return items.sort((one, other) => (JSON.stringify(one) < JSON.stringify(other) ? -1 : 1));
  }
  if (typeof value !== 'object') return value;
  const outer = lens.partition;
  lens.partition = partitionOf(value as Readonly<Record<string, unknown>>, lens) ?? outer;
  const normal = normaliseFields(value, lens, api);
  lens.partition = outer;
  return normal;
}

/** Finds the topic around a partition, by name or by id. */
function partitionOf(fields: Readonly<Record<string, unknown>>, lens: Lens): string | null {
  const index = partitionFields.map((field) => fields[field]).find((number) => typeof number === 'number');
  if (index !== undefined) return `${lens.partition.split('/')[0]}/${index}`;
  const name = [...topicNames, 'topicId']
    .map((field) => fields[field])
    .find((text) => typeof text === 'string' && text);
  return typeof name === 'string' ? lens.text(name).replace(/^<id of (.*)>$/, '$1') : null;
}

const partitionFields = ['partitionIndex', 'partition', 'index'];

function normaliseFields(value: object, lens: Lens, api: string): unknown {
  const fields = api === 'Fetch' && 'abortedTransactions' in value ? withAbortedAmongSent(value) : value;
  return Object.fromEntries(
    Object.entries(fields).map(([name, content]) => [name, normalise(content, lens, api, name)]),
  );
}

/**
 * Keeps only aborted transactions that begin before the end of the received records, in the order of their
 * beginnings. Kafka also lists some later ones, depending on the sizes of its index and of the request, in
 * the order of their ends (docs/reference/differences.md).
 */
function withAbortedAmongSent(partition: object): object {
  const { abortedTransactions, records } = partition as {
    readonly abortedTransactions: readonly { readonly firstOffset: number }[] | null;
    readonly records: Buffer | null;
  };
  const endOffset = records === null ? 0 : endOffsetOf(records);
  if (endOffset === 0) return { ...partition, abortedTransactions: null };
  const among = abortedTransactions
    ?.filter(({ firstOffset }) => firstOffset < endOffset)
    .sort((left, right) => left.firstOffset - right.firstOffset);
  return { ...partition, abortedTransactions: among ?? null };
}

/** The offset after the last whole batch; 0 without one. */
function endOffsetOf(records: Buffer): number {
  let endOffset = 0;
  for (let at = 0; records.length - at >= HEADER_SIZE_BYTES;) {
    const end = batchEnd(records, at);
    if (end <= at || end > records.length) break;
    endOffset = nextOffsetOf(records, at);
    at = end;
  }
  return endOffset;
}

/** Valid text as it is, other bytes in hexadecimal. */
export function bytesText(bytes: Buffer, lens: Lens): string {
  const text = bytes.toString('latin1');
  if (/^[\x20-\x7e]*$/.test(text)) return lens.text(text);
  const prefix = Buffer.from(lens.prefix).toString('hex');
  return `0x${bytes.toString('hex').replaceAll(prefix, '~')}`;
}

/** Leaves out elements of lists whose names do not belong to the scenario. */
export function onlyMine(value: unknown): unknown {
  if (Array.isArray(value)) return value.filter(isMine).map(onlyMine);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([name, content]) => [name, onlyMine(content)]));
}

const ownNames = [...topicNames, 'groupId', 'group', 'resourceName', 'transactionalId'];

function isMine(element: unknown): boolean {
  if (element === null || typeof element !== 'object') return true;
  const fields = element as Readonly<Record<string, unknown>>;
  const names = ownNames.map((field) => fields[field]).filter((name) => typeof name === 'string');
  return names.length === 0 || names.some((name) => String(name).startsWith('~'));
}
