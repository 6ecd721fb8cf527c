/** Assignors against the results of those in Apache's own jars, and against what `uniform` promises. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Assigned, Assignment } from '../../../../../src/coordinator/group/assignors/assignment';
import { assignors } from '../../../../../src/coordinator/group/assignors/assignors';
import { inHashOrder, stringHash } from '../../../../../src/coordinator/group/assignors/hash-order';
import { assignSimply } from '../../../../../src/coordinator/group/assignors/simple';
import { SeededRandom } from '../../../../sim/random';

type Partitions = Readonly<Record<string, readonly number[]>>;

interface Member {
  readonly subscribed: readonly string[];
  readonly owned: Partitions;
}

const linesOf = <Line>(file: string): readonly Line[] =>
  readFileSync(join(__dirname, 'testdata', file), 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Line);

function assign(
  name: string,
  members: Readonly<Record<string, Member>>,
  topics: Readonly<Record<string, number>>,
  isAlike: boolean,
  order = inHashOrder(Object.keys(members), stringHash),
): Assigned {
  const group = {
    members: order.map((memberId) => ({
      memberId,
      instanceId: null,
      topicIds: members[memberId]!.subscribed,
      assigned: new Map(Object.entries(members[memberId]!.owned)),
    })),
    isAlike,
    partitionCountOf: (topicId: string) => topics[topicId]!,
    partitionsOf: (topicId: string) => Array.from({ length: topics[topicId]! }, (_, at) => at),
  };
  return name === 'simple' ? assignSimply(group) : assignors.get(name)!(group);
}

const namesIn = (assignment: Assignment): readonly string[] =>
  [...assignment]
    .flatMap(([topic, partitions]) => partitions.map((partition) => `${topic}-${partition}`))
    .sort();

interface Case {
  readonly assignor: string;
  readonly case: string;
  readonly topics: Readonly<Record<string, number>>;
  readonly members: Readonly<Record<string, Member>>;
  readonly topicIds: Readonly<Record<string, string>>;
  readonly subscriptionType: 'HOMOGENEOUS' | 'HETEROGENEOUS';
  readonly assignment?: Readonly<Record<string, readonly string[]>>;
}

/** Topic ids as this broker writes them. */
const hexOf = (base64: string): string =>
  Buffer.from(base64, 'base64url')
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

const cases = linesOf<Case>('assignors.jsonl')
  // In one case two members claim a partition, which no target assignment does.
  .filter(({ assignment }) => assignment !== undefined)
  .map((one) => ({ ...one, title: `${one.assignor} ${one.case}` }));

test.each(cases)('$title', ({ assignment, assignor, members, subscriptionType, topicIds, topics }) => {
  const ids = new Map(Object.entries(topicIds).map(([name, id]) => [name, hexOf(id)]));
  const names = new Map([...ids].map(([name, id]) => [id, name]));
  const byId = <Value>(values: Readonly<Record<string, Value>>): Record<string, Value> =>
    Object.fromEntries(Object.entries(values).map(([name, value]) => [ids.get(name)!, value]));
  const withIds = Object.fromEntries(
    Object.entries(members).map(([memberId, { owned, subscribed }]) => [
      memberId,
      { owned: byId(owned), subscribed: subscribed.map((name) => ids.get(name)!) },
    ]),
  );
  // These results were made with members in the order of their names.
  const order = Object.keys(members).sort();
  const assigned = assign(assignor, withIds, byId(topics), subscriptionType === 'HOMOGENEOUS', order);
  const named = order.map((memberId) => {
    const own = [...(assigned.get(memberId) ?? [])].map(
      ([id, partitions]) => [names.get(id)!, partitions] as const,
    );
    return [memberId, namesIn(new Map(own))];
  });
  expect(Object.fromEntries(named)).toEqual(assignment);
});

interface Drawn {
  readonly alike: boolean;
  readonly topics: Readonly<Record<string, number>>;
  readonly members: Readonly<Record<string, Member>>;
  readonly assignment: Readonly<Record<string, Partitions>>;
}

// Kafka goes through members and topics in the order of its hash tables.
test('members that come and go get the same partitions as from Kafka', () => {
  for (const { alike, assignment, members, topics } of linesOf<Drawn>('drawn.jsonl')) {
    const assigned = assign('uniform', members, topics, alike);
    const ours = [...assigned].map(([memberId, own]) => [memberId, Object.fromEntries(own)]);
    expect(Object.fromEntries(ours)).toEqual(assignment);
  }
});

test.each(['uniform', 'range'])('%s gives every partition to one member that wants it', (name) => {
  const random = new SeededRandom(4);
  const topics: Record<string, number> = {};
  for (let at = 0; at < 6; at++)
    topics[`${at}0000000-0000-4000-8000-00000000000${at}`] = random.between(1, 20);
  let members: Record<string, Member> = {};
  for (let round = 0; round < 200; round++) {
    const isAlike = round < 100;
    const subscribed = Object.keys(topics).filter(() => isAlike || random.chance(0.5));
    members[`m${random.below(12)}`] = { subscribed, owned: {} };
    if (random.chance(0.3)) delete members[random.pick(Object.keys(members))];
    if (Object.keys(members).length === 0) continue;
    const assigned = assign(name, members, topics, isAlike);
    const all = [...assigned.values()].flatMap(namesIn);
    const wanted = new Set(Object.values(members).flatMap((member) => member.subscribed));
    const there = [...wanted].flatMap((id) => Array.from({ length: topics[id]! }, (_, at) => `${id}-${at}`));
    expect([...all].sort()).toEqual(there.sort());
    const counts = [...assigned.values()].map((own) => namesIn(own).length);
    if (isAlike && name === 'uniform') expect(Math.max(...counts) - Math.min(...counts)).toBeLessThan(2);
    members = Object.fromEntries(
      Object.entries(members).map(([memberId, member]) => {
        const owned = Object.fromEntries(assigned.get(memberId) ?? []);
        expect(Object.keys(owned).filter((id) => !member.subscribed.includes(id))).toEqual([]);
        return [memberId, { ...member, owned }];
      }),
    );
  }
});

test('simple leaves no partition without a member, and shares them evenly', () => {
  const random = new SeededRandom(5);
  const topicIds = [0, 1, 2].map((at) => `${at}0000000-0000-4000-8000-00000000000${at}`);
  let members: Record<string, Member> = {};
  for (let round = 0; round < 300; round++) {
    const topics = Object.fromEntries(topicIds.map((id) => [id, random.between(1, 9)]));
    const isAlike = round < 150;
    const wanted = topicIds.filter(() => isAlike || random.chance(0.6));
    members[`m${random.below(15)}`] = { subscribed: wanted, owned: {} };
    if (random.chance(0.4)) delete members[random.pick(Object.keys(members))];
    if (Object.keys(members).length === 0) continue;
    const assigned = assign('simple', members, topics, isAlike);
    const counts = new Map<string, number>();
    for (const topicPartition of [...assigned.values()].flatMap(namesIn))
      counts.set(topicPartition, (counts.get(topicPartition) ?? 0) + 1);
    for (const id of new Set(Object.values(members).flatMap(({ subscribed }) => subscribed))) {
      for (let partition = 0; partition < topics[id]!; partition++)
        expect(counts.get(`${id}-${partition}`)).toBeGreaterThan(0);
    }
    const loads = [...assigned.values()].map((own) => namesIn(own).length);
    if (isAlike) {
      expect(Math.max(...loads) - Math.min(...loads)).toBeLessThan(2);
      expect(Math.max(...counts.values()) - Math.min(...counts.values())).toBeLessThan(2);
    }
    members = Object.fromEntries(
      Object.entries(members).map(([memberId, member]) => [
        memberId,
        { ...member, owned: Object.fromEntries(assigned.get(memberId) ?? []) },
      ]),
    );
  }
});
