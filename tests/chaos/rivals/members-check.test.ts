import { type GroupEvent, memberProblems } from './members-check';

const removal: GroupEvent = { kind: 'removal' };
const assigned = (member: number): GroupEvent => ({ kind: 'assigned', member });
const committing = (member: number, offset: number): GroupEvent => ({ kind: 'committing', member, offset });
const accepted = (member: number, offset: number): GroupEvent => ({ kind: 'accepted', member, offset });
const commit = (member: number, offset: number) => [committing(member, offset), accepted(member, offset)];
const stored = (offset: number | null): GroupEvent => ({ kind: 'stored', offset });

const first = [assigned(0), ...commit(0, 1)];
const replaced = [...first, removal, assigned(1), ...commit(1, 2)];
/** The response to the first member's last commit arrives after that to its successor's. */
const overtaken = [...first, committing(0, 2), removal, assigned(1), ...commit(1, 3), accepted(0, 2)];

test.each<[string, GroupEvent[]]>([
  ['a late commit that is refused', [...replaced, committing(0, 3), stored(2)]],
  ['a late response', [...overtaken, stored(3)]],
  ['a commit of the owner that was applied without a response', [...replaced, committing(1, 3), stored(3)]],
  [
    'such a commit that was applied after the next',
    [...replaced, committing(1, 3), ...commit(1, 4), stored(3)],
  ],
])('accepts %s', (_, history) => {
  expect(memberProblems(history, false)).toEqual([]);
});

test.each<[string, GroupEvent[]]>([
  ['member 0 committed 3 after member 1 got the partition', [...replaced, ...commit(0, 3)]],
  ["the group's offset is 3 instead of 2", [...replaced, committing(0, 3), stored(3)]],
  ["the group's offset is 2 instead of 3", [...overtaken, stored(2)]],
  ["the group's offset is 1 instead of 2", [...replaced, stored(1)]],
  ["the group's offset is null instead of 2", [...replaced, stored(null)]],
  [
    "the group's offset is 2 instead of 3",
    [...first, committing(0, 2), removal, assigned(1), ...commit(1, 3), stored(2)],
  ],
])('reports "%s"', (problem, history) => {
  expect(memberProblems(history, false)).toEqual([problem]);
});

test('only a static member of a classic group may displace a live one', () => {
  const history = [...replaced, assigned(2)];
  expect(memberProblems(history, true)).toEqual([]);
  expect(memberProblems(history, false)).toEqual(['member 2 got the partition while member 1 had it']);
});
