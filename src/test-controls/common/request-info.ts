/**
 * Extracts the topics, groups and transactions of a request, for rules that name them. All schemas use the
 * same few field names, so no API needs its own code.
 */

export interface RequestInfo {
  /** Partitions by topic; empty if the request names only the topic. */
  readonly topics: ReadonlyMap<string, ReadonlySet<number>>;
  readonly groups: ReadonlySet<string>;
  readonly transactions: ReadonlySet<string>;
}

type Fields = Readonly<Record<string, unknown>>;

const FIND_COORDINATOR_KEY = 10;

/** @param nameOfTopic  Resolves a topic id; undefined if it is unknown. */
export function infoOf(
  apiKey: number,
  body: unknown,
  nameOfTopic: (topicId: string) => string | undefined,
): RequestInfo {
  const topics = new Map<string, Set<number>>();
  const groups = new Set<string>();
  const transactions = new Set<string>();

  const addTopic = (one: unknown): void => {
    if (typeof one === 'string') return void topics.getOrInsert(one, new Set());
    const { name, topic, topicId, topicName } = one as Fields;
    const found = [name, topic, topicName].find((value) => typeof value === 'string' && value !== '');
    const known = (found as string | undefined) ?? nameOfTopic(String(topicId));
    if (known === undefined) return;
    const partitions = topics.getOrInsert(known, new Set());
    for (const [key, value] of Object.entries(one as Fields)) {
      if (!/partition/i.test(key) || !Array.isArray(value)) continue;
      for (const each of value) partitions.add(partitionOf(each));
    }
  };

  const visit = (fields: Fields): void => {
    for (const [name, value] of Object.entries(fields)) {
      if (value === null || value === undefined) continue;
      if (/^(groupId|groupIds|groupsNames)$/.test(name)) add(groups, value);
      else if (/^(transactionalIds?|v3AndBelowTransactionalId)$/.test(name)) add(transactions, value);
      else if (/topic/i.test(name) && Array.isArray(value)) value.forEach(addTopic);
      else if (Array.isArray(value)) {
        if (name === 'groups' && typeof value[0] === 'string') add(groups, value);
        else for (const each of value) if (isFields(each)) visit(each);
      } else if (isFields(value)) visit(value);
    }
  };

  if (isFields(body)) visit(body);
  if (apiKey === FIND_COORDINATOR_KEY) {
    const { coordinatorKeys, key, keyType } = body as Fields;
    const keys = (coordinatorKeys as readonly string[]).length > 0 ? coordinatorKeys : key;
    add(keyType === 1 ? transactions : groups, keys);
  }
  return { topics, groups, transactions };
}

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value);

function add(names: Set<string>, value: unknown): void {
  for (const name of Array.isArray(value) ? value : [value]) if (name !== '') names.add(String(name));
}

export function partitionOf(each: unknown): number {
  if (typeof each === 'number') return each;
  const { index, partition, partitionIndex } = each as Fields;
  return Number(index ?? partition ?? partitionIndex);
}
