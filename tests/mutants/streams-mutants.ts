import type { Mutant } from './mutant';

/** One coordinator, with the threads of an application. */
const simulation = 'tests/src/coordinator/group/streams/chaos.slow.test.ts';
const transcripts = 'tests/src/coordinator/group/streams/transcripts.test.ts';
const assignor = 'tests/src/coordinator/group/streams/sticky.test.ts';

/** One for each rule of groups whose tasks the broker assigns. */
export const STREAMS_MUTANTS: readonly Mutant[] = [
  {
    name: 'a task is given to a thread while another one runs it',
    rule: 'a partition has one owner',
    file: 'src/coordinator/group/streams/reconcile.ts',
    find: 'runnerOf(subtopologyId, partition) !== undefined ||',
    replace: 'false ||',
    simulation,
  },
  {
    name: 'two threads of one process have the state of a task',
    rule: 'a partition has one owner',
    file: 'src/coordinator/group/streams/reconcile.ts',
    find: 'isOnProcess(role, processId, subtopologyId, partition) &&',
    replace: 'false &&',
    simulation,
  },
  {
    name: 'a restart forgets which tasks a thread has yet to give up',
    rule: 'a partition has one owner',
    file: 'src/coordinator/group/streams/records.ts',
    find: 'activeTasksPendingRevocation: writtenActive(revoking.active),',
    replace: 'activeTasksPendingRevocation: [],',
    simulation,
  },
  {
    name: 'an earlier runner of a task may still commit its position',
    rule: 'positions never go back',
    file: 'src/coordinator/group/streams/group.ts',
    find: '?? revoking.active.get(reader)?.get(partition);',
    replace: '?? revoking.active.get(reader)?.get(partition) ?? 0;',
    simulation: transcripts,
  },
  {
    name: 'the next coordinator waits for dead threads for ever',
    rule: 'each partition finds an owner',
    file: 'src/coordinator/group/streams/kind.ts',
    find: 'if (group instanceof StreamsGroup) timeouts.scheduleTimeouts(table, group);',
    replace: '',
    simulation,
  },
  {
    name: 'new tasks are not noticed',
    rule: 'each partition finds an owner',
    file: 'src/coordinator/group/streams/advance.ts',
    find: 'if (before?.topicsByName === topicsByName)',
    replace: 'if (before !== null)',
    simulation,
  },
  {
    name: 'a changelog topic has too few partitions for the tasks that write it',
    rule: 'each partition finds an owner',
    file: 'src/coordinator/group/streams/partition-counts.ts',
    find: 'const count = largest(read);',
    replace: 'const count = Math.min(...read);',
    simulation: transcripts,
  },
  {
    name: 'a thread keeps more tasks than its share',
    rule: 'each partition finds an owner',
    file: 'src/coordinator/group/streams/sticky.ts',
    find: 'return count < this.#perMember;',
    replace: 'return count <= this.#perMember;',
    simulation: assignor,
  },
];
