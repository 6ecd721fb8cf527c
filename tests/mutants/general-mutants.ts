import type { Mutant } from './mutant';

const simulation = 'tests/sim/general-sim.ts';
const member = 'src/partition/raft/member.ts';
const planned = 'const { bytes } = applied;';

/** A copy that carries only a filtered later state, as up to release 0.4.0. */
const filteredCopy = (keepsProducer: string, abortedField: string) => ({
  rule: 'transactions end as decided' as const,
  file: 'src/partition/copies/copy-plan.ts',
  find: planned,
  replace: `${planned}
    {
      const { producers } = decodeSavedState(bytes);
      producers.applied = producers.applied.map((entry) =>
        (entry.batches.at(-1)?.lastOffset ?? -1) < nextOffset && ${keepsProducer} ? entry : null);
      producers.forgetAborted(producers.abortedBetween(0, Infinity).filter((one) => one.${abortedField} >= nextOffset));
      const memberships = [membershipAt(node.memberships, index)].filter(Boolean);
      const filtered = encodeSavedState({ highWatermark: nextOffset, memberships, producers });
      return planUpTo(log, { index, bytes: filtered, isChecked: true });
    }`,
  simulation,
});

/** Bugs that show only when several features meet or clients compete. */
export const GENERAL_MUTANTS: readonly Mutant[] = [
  {
    name: 'a copy lists aborted transactions that end after its cut',
    ...filteredCopy('entry.transactionFirstOffset < nextOffset', 'firstOffset'),
  },
  { name: 'a copy has open transactions that begin after its cut', ...filteredCopy('true', 'lastOffset') },
  {
    name: 'a later batch overtakes a rejected first one',
    rule: 'producers write each batch once',
    file: 'src/handlers/00-produce.ts',
    find: 'this.batch === null || this.rejections.mayBegin(',
    replace: 'this.batch !== undefined || this.rejections.mayBegin(',
    simulation,
  },
  {
    name: 'a read that the log start has passed loses its aborted transactions',
    rule: 'transactions end as decided',
    file: 'src/partition/replica/reads.ts',
    find: 'offset < side.startOffset || side.log.rewriteCount',
    replace: 'side.log.rewriteCount',
    simulation,
  },
  {
    name: 'a leader keeps a proposal that its successor overwrites in the same turn',
    rule: 'removed entries stay removed',
    file: member,
    find: "if (message.kind === 'append' && isAhead && !this.#isPaused) this.takeReady();",
    replace: '',
    simulation,
  },
  {
    name: 'a follower acknowledges entries before its fsync',
    rule: 'synced before acknowledged',
    file: 'raft/step-follower.ts',
    find: 'term: raft.term, matchIndex },\n    matchIndex,',
    replace: 'term: raft.term, matchIndex },\n    0,',
    simulation,
  },
  ...['NOT_LEADER_OR_FOLLOWER', 'NOT_ENOUGH_REPLICAS'].map((error) => ({
    name: `a coordinator gives a marker up after ${error}`,
    rule: 'transactions do not hang' as const,
    file: 'src/coordinator/transaction/markers.ts',
    find: '    case ErrorCode.NONE:',
    replace: `    case ErrorCode.NONE:\n    case ErrorCode.${error}:`,
    simulation,
  })),
  {
    name: 'a restored replica forgets how far the other copies reach',
    rule: 'committed entries stay',
    file: 'src/partition/raft/membership.ts',
    find: 'this.#ownFloor = laterOf(this.#ownFloor, floor);',
    replace: '',
    simulation,
  },
  {
    name: 'a follower gets the last compacted entry without a copy',
    rule: 'compaction keeps what readers need',
    file: member,
    find: 'if (fromIndex > Math.min(',
    replace: 'if (fromIndex >= Math.min(',
    simulation,
  },
  {
    name: 'the check of an old state misses its last entry',
    rule: 'transactions end as decided',
    file: 'src/partition/log/state-check.ts',
    find: 'index <= lastIndex',
    replace: 'index < lastIndex',
    simulation,
  },
  {
    name: 'a size cap that was removed deletes all closed segments',
    rule: 'committed entries stay',
    file: 'src/partition/upkeep/size-cap.ts',
    find: 'if (this.#sizeBytesMax < 0) return [];',
    replace: '',
    simulation,
  },
  {
    name: 'a rival commits after its static member was replaced',
    rule: 'positions never go back',
    file: 'src/coordinator/group/classic/group.ts',
    find: 'if (wrong !== ErrorCode.NONE) return wrong;\n    if (generationId !== this.generationId)',
    replace: 'if (generationId !== this.generationId)',
    simulation,
  },
  {
    name: 'a rival commits after it has left its consumer group',
    rule: 'positions never go back',
    file: 'src/coordinator/group/modern/reconciling-group.ts',
    find: 'return ErrorCode.UNKNOWN_MEMBER_ID;\n    const isClassic',
    replace: 'return ErrorCode.NONE;\n    const isClassic',
    simulation,
  },
  {
    name: 'a rival acknowledges a record that another member has acquired since',
    rule: 'records have one holder, and an end',
    file: 'src/share/partition/acknowledge.ts',
    find: 'if (inFlight.memberId === memberId) return null;',
    replace: 'if (memberId) return null;',
    simulation,
  },
  {
    name: 'reads of a coordinator do not wait for the commit of what they saw',
    rule: 'reads see what was committed before',
    file: 'src/replicated/runtime.ts',
    find: '    if (this.#tickets.length === 0) {\n      settle(null);',
    replace: '    if (this.#tickets.length >= 0) {\n      settle(null);',
    simulation,
  },
  {
    name: 'a request that adds an old and a new partition adds neither',
    rule: 'transactions do not hang',
    file: 'src/coordinator/transaction/decisions.ts',
    find: 'if (isOpen && partitions.every(',
    replace: 'if (isOpen && partitions.some(',
    simulation,
  },
  {
    name: "a batch that was verified before its transaction's marker is appended after it",
    rule: 'transactions do not hang',
    file: 'src/partition/log/verification.ts',
    find: 'verification === null || verification !== expected || verification.leaderEpoch',
    replace:
      'verification === null || (expected !== undefined && verification !== expected) || verification.leaderEpoch',
    simulation,
  },
  {
    name: "a new producer with transaction version 1 does not fence the old one's open transaction",
    rule: 'new producers fence old ones',
    file: 'src/coordinator/transaction/decisions.ts',
    find: 'const changes = { producerEpoch: bumped, lastProducerEpoch: NO_EPOCH, transactionVersion: 0 };',
    replace: 'const changes = { producerEpoch, lastProducerEpoch: NO_EPOCH, transactionVersion: 0 };',
    simulation,
  },
  {
    name: 'a leader that has missed a promotion acknowledges a marker without writing it',
    rule: 'transactions do not hang',
    file: 'src/partition/replica/verbatim.ts',
    find: 'if (replica.producers.hasOpenTransaction(producerId)) return done(readOnly);',
    replace: 'return done(notAppended(ErrorCode.NONE, -1));',
    simulation,
  },
  {
    name: "brokers that are cut off together confirm each other's settings",
    rule: 'committed entries stay',
    file: 'src/metadata/log/confirmation.ts',
    find: 'counts && this.#missingBrokerIds.length === 0',
    replace: 'counts && this.#missingBrokerIds.length < this.#options.view.image().brokers.size - 1',
    simulation,
  },
  {
    name: 'a restored only voter vouches for its own history',
    rule: 'committed entries stay',
    file: 'src/metadata/log/history-dispute.ts',
    find: 'if (controllerId < 0 || voterIds().length !== 1) return [];',
    replace: 'if (voterIds()) return [];',
    simulation,
  },
  {
    name: 'retention waits for a dedicated controller',
    rule: 'progress after every fault',
    file: 'src/metadata/log/confirmation.ts',
    find: ' || this.#brokersChecks >= BROKERS_CHECKS_MIN',
    replace: '',
    simulation,
  },
  {
    name: 'a broker suspends its retention without a warning',
    rule: 'signals can be trusted',
    file: 'src/metadata/log/confirmation.ts',
    find: 'if (this.#logged.has(wait)) return;',
    replace: 'if (wait) return;',
    simulation,
  },
  {
    name: 'the size cap shortens a topic with its own unlimited retention',
    rule: 'committed entries stay',
    file: 'src/partition/upkeep/size-cap.ts',
    find: "config.unlimitedRetention === 'own' && !this.options.isByAge()",
    replace: 'false',
    simulation,
  },
  {
    name: 'a checkpoint describes a cached batch that the journal lacks',
    rule: 'files become durable in order',
    file: 'storage/journal/group-commit.ts',
    find: 'if (this.#parts.checkpoints.isWanted) this.#writeCache.handOverAll();',
    replace: '',
    simulation,
  },
  {
    name: 'a copy without entries cannot be read from its start',
    rule: 'records are served or reported',
    file: 'storage/read/log-read.ts',
    find: 'Math.max(request.offset, log.segments[0]?.baseOffset ?? log.endOffset)',
    replace: 'request.offset',
    simulation,
  },
  {
    name: 'a batch overtakes one that was rejected',
    rule: 'producers write each batch once',
    file: 'src/handlers/common/rejected-batches.ts',
    find: 'if (known !== undefined) return this.#isFirst(batch.baseSequence, known);',
    replace: 'if (batch) return true;',
    simulation,
  },
  {
    name: 'a broker with few descriptors closes a file with unsynced writes',
    rule: 'synced before acknowledged',
    file: 'storage/disk/file-pool.ts',
    find: 'if (sizeBytes === 0 || pooled.isForgotten',
    replace: 'if (sizeBytes >= 0 || pooled.isForgotten',
    simulation,
  },
  {
    name: 'a small file stays open after it was read',
    rule: 'progress after every fault',
    file: 'storage/format/small-file.ts',
    find: 'file.close(() => done(error, bytes))',
    replace: 'done(error, bytes)',
    simulation,
  },
  {
    name: 'a fetch does not check the bytes of a segment',
    rule: 'only checked data is used',
    file: 'storage/read/log-read.ts',
    find: 'isChecked, hasHoles, rows, leaderEpochAt }',
    replace: 'isChecked: true, hasHoles, rows, leaderEpochAt }',
    simulation,
  },
  {
    name: 'a restart keeps only the last batch of each producer',
    rule: 'producers write each batch once',
    file: 'src/partition/producers/producer-state.ts',
    find: 'ProducerTable.from(snapshot.entries)',
    replace:
      'ProducerTable.from(snapshot.entries).map((one) => ({ ...one, batches: one.batches.slice(-1) }))',
    simulation,
  },
  {
    name: 'a restart forgets which coordinator wrote the last marker',
    rule: 'new producers fence old ones',
    file: 'src/partition/producers/producer-state.ts',
    find: 'ProducerTable.from(snapshot.entries)',
    replace: 'ProducerTable.from(snapshot.entries).map((one) => ({ ...one, coordinatorEpoch: -1 }))',
    simulation,
  },
  {
    name: 'compaction removes the last batch of a producer',
    rule: 'compaction keeps what readers need',
    file: 'storage/compact/filter.ts',
    find: 'nextOffsetOf(batch, 0) - 1 === last.lastDataOffset',
    replace: 'false',
    simulation,
  },
];
