/** Makes a request of any API from its schema, so that new APIs are covered without a change here. */
import { type Fields, type Message, zeroUuid } from '../../../../protocol';
import { batch } from '../../../support/topics';

type AnyField = Extract<Fields[string], { readonly since: number }>;
type AnyType = Exclude<Fields[string], AnyField>;

export interface Requested {
  /** Each text of the request: the name of a topic, a group, a transactional id and a user. */
  readonly name: string;
  /** Where a version knows topics by their ids alone. */
  readonly topicId: string;
  /** Empty lists, or null: most APIs take that for everything. */
  readonly isForAll: boolean;
}

/** Values with which a request gets as far as to what it is about. */
const numbers: Readonly<Record<string, number>> = {
  acks: 1,
  replicaId: -1,
  sessionEpoch: -1,
  maxBytes: 1_000_000,
  partitionMaxBytes: 1_000_000,
  resourceType: 2,
  resourcePatternType: 3,
  resourceTypeFilter: 1,
  patternTypeFilter: 1,
  operation: 3,
  permissionType: 3,
  endpointType: 1,
  timestamp: -1,
  currentLeaderEpoch: -1,
  count: 2,
  numPartitions: 1,
  replicationFactor: 1,
  generationIdOrMemberEpoch: -1,
  maxVersionLevel: 1,
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 10_000,
  transactionTimeoutMs: 1_000,
  timeoutMs: 1_000,
  iterations: 4_096,
  mechanism: 1,
  responsePartitionLimit: 10,
  upgradeType: 1,
};

export function requestOf(
  { fields }: Message,
  version: number,
  requested: Requested,
): Record<string, unknown> {
  return filled(fields, version, requested);
}

function filled(fields: Fields, version: number, requested: Requested): Record<string, unknown> {
  const present = Object.entries(fields).flatMap(([name, field]): [string, AnyType][] => {
    if (!isField(field)) return [[name, field]];
    const isThere = field.tag === null && field.since <= version && version <= field.until;
    return isThere ? [[name, field.type]] : [];
  });
  const hasName = present.some(([name]) => name === 'name');
  return Object.fromEntries(
    present.map(([name, type]) => {
      const isId = 'kind' in type.shape && type.shape.kind === 'uuid';
      return [name, isId && hasName ? zeroUuid : sampleOf(name, type, version, requested)];
    }),
  );
}

const isField = (field: AnyField | AnyType): field is AnyField => 'since' in field;

function sampleOf(name: string, { shape }: AnyType, version: number, requested: Requested): unknown {
  switch (shape.kind) {
    case 'nullable':
      return requested.isForAll && shape.since <= version
        ? null
        : sampleOf(name, shape.of, version, requested);
    case 'array':
      return requested.isForAll ? [] : [sampleOf(name, shape.element, version, requested)];
    case 'struct':
      return filled(shape.fields, version, requested);
    case 'string':
      return requested.name;
    case 'uuid':
      return requested.topicId;
    case 'bool':
      return true;
    case 'bytes':
      return Buffer.from(requested.name);
    case 'records':
      return batch(['a']);
    default:
      return numbers[name] ?? 0;
  }
}
