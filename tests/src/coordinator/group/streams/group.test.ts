import { StreamsGroup } from '../../../../../src/coordinator/group/streams/group';
import { newMember } from '../../../../../src/coordinator/group/streams/member';
import { OWNS_NO_TASKS, TaskDraft } from '../../../../../src/coordinator/group/streams/tasks';

test('a process has a standby task until the last of its members has revoked it', () => {
  const standby = new TaskDraft();
  standby.add('0', 3);
  const assigned = { ...OWNS_NO_TASKS, standby: standby.done() };
  const group = new StreamsGroup('g');
  group.put({ ...newMember('a'), processId: 'p', assigned });
  group.put({ ...newMember('b'), processId: 'q', assigned });
  group.edit('b', { processId: 'p' });
  group.edit('a', { assigned: OWNS_NO_TASKS });
  expect(group.isOnProcess('standby', 'p', '0', 3)).toBe(true);
  group.edit('b', { assigned: OWNS_NO_TASKS });
  expect(group.isOnProcess('standby', 'p', '0', 3)).toBe(false);
});
