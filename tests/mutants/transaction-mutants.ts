import type { Mutant } from './mutant';

/** One broker and its coordinator. */
const simulation = 'tests/src/coordinator/transaction/chaos-sim.ts';
/** Whole clusters, for rules between several brokers. */
const brokers = 'tests/sim/brokers-sim.ts';
/** Clusters with many more transactions. */
const general = 'tests/sim/general-sim.ts';
/** Crashes in short intervals, which hundreds of seeds may miss. */
const decisionOrder = 'tests/src/coordinator/transaction/decision-order.test.ts';

/** One for each rule of transactions. */
export const TRANSACTION_MUTANTS: readonly Mutant[] = [
  {
    name: 'a decision from before the crash is forgotten',
    rule: 'transactions end as decided',
    file: 'src/coordinator/transaction/coordinator.ts',
    find: 'for (const ending of endings) this.#end(led, ending);',
    replace: '',
    simulation: decisionOrder,
  },
  {
    name: 'a transaction is over before its markers are written',
    rule: 'transactions end as decided',
    file: 'src/coordinator/transaction/coordinator.ts',
    find: 'ending.markers.send();',
    replace: 'ending.markers.send();\n    written();',
    simulation: general,
  },
  {
    name: 'markers are written before the decision is kept',
    rule: 'transactions end as decided',
    file: 'src/coordinator/transaction/coordinator.ts',
    find: 'if (ending !== null) this.#endWhenPlaced(led, ending);',
    replace: 'if (ending !== null) this.#options.host.monotonic.after(0, () => this.#end(led, ending!));',
    simulation: decisionOrder,
  },
  {
    name: 'a late batch opens a transaction that never ends',
    rule: 'transactions do not hang',
    file: 'src/partition/log/verification.ts',
    find: 'if (verification === null || verification !== expected || verification.leaderEpoch !== leaderEpoch) {',
    replace: 'if (verification === null && expected !== undefined) {',
    simulation: 'tests/src/partition/log/verification.test.ts',
  },
  {
    name: 'partitions do not ask whether a transaction includes them',
    rule: 'transactions do not hang',
    file: 'src/coordinator/transaction/decisions.ts',
    find: 'hasPartition(transaction.partitions, one) ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE',
    replace: 'ErrorCode.NONE',
    simulation,
  },
  {
    name: 'a new producer does not fence the old one',
    rule: 'new producers fence old ones',
    file: 'src/coordinator/transaction/decisions.ts',
    find: 'const producer = { producerEpoch: producerEpoch + 1, lastProducerEpoch: kept };',
    replace: 'const producer = { producerEpoch, lastProducerEpoch: kept };',
    simulation,
  },
  {
    name: 'a new producer takes over an open transaction',
    rule: 'new producers fence old ones',
    file: 'src/coordinator/transaction/decisions.ts',
    find: "if (transaction.state === 'Ongoing') return fence(transaction, context);",
    replace: '',
    simulation,
  },
  {
    name: 'the end of one transaction ends the next',
    rule: 'transactions end as decided',
    file: 'src/coordinator/transaction/decisions.ts',
    find: 'if (!isPresent && (isOpenOrNew || !isAgain)) return',
    replace: 'if (!isPresent && (isOpenOrNew ? transaction.producerEpoch < producerEpoch : !isAgain)) return',
    simulation,
  },
  {
    name: 'a repeated request to commit is refused',
    rule: 'transactions end as decided',
    file: 'src/coordinator/transaction/decisions.ts',
    find: 'if (!isOpenOrNew && isAgain) return endAgain(transaction, isCommit);',
    replace: '',
    simulation: brokers,
  },
  {
    name: 'the next transaction begins before the last one has its markers',
    rule: 'transactions end as decided',
    file: 'src/coordinator/transaction/decisions.ts',
    find: 'if (transaction !== undefined && isPrepared(transaction)) return respond(ErrorCode.CONCURRENT_TRANSACTIONS);',
    replace: '',
    simulation: general,
  },
  {
    name: 'what is open for too long stays open',
    rule: 'transactions do not hang',
    file: 'src/coordinator/transaction/shard.ts',
    find: 'sinceMs + transaction.timeoutMs < elapsedMs',
    replace: 'sinceMs + transaction.timeoutMs * 1000 < elapsedMs',
    simulation,
  },
  {
    name: 'sessions follow the wall clock',
    rule: 'members that are heard stay',
    file: 'src/broker/coordinators.ts',
    find: 'shareStates: this.#routedStates,\n      deadlines: new DeadlineHeap(host.brokerTime)',
    replace:
      'shareStates: this.#routedStates,\n      deadlines: new DeadlineHeap({ nowMs: () => 0, elapsedMs: () => host.brokerTime.nowMs(), after: (delayMs, run) => host.brokerTime.after(delayMs, run) })',
    simulation: brokers,
  },
  {
    name: 'positions count before their transaction commits',
    rule: 'positions count with their transaction',
    file: 'src/coordinator/group/offsets.ts',
    find: 'if (transaction === undefined) state.offsets.put(groupId, topic, partition, written);\n        else',
    replace: 'state.offsets.put(groupId, topic, partition, written);\n        if (transaction !== undefined)',
    simulation,
  },
  {
    name: 'positions of an aborted transaction count',
    rule: 'positions count with their transaction',
    file: 'src/coordinator/group/shard.ts',
    find: 'if (!isCommit) continue;',
    replace: '',
    simulation,
  },
  {
    name: 'a restart forgets how transactions ended for the groups',
    rule: 'positions count with their transaction',
    file: 'src/replicated/records.ts',
    find: 'if (marker !== null) machine.endTransaction(producerId, marker.isCommit);',
    replace: '',
    simulation,
  },
  {
    name: 'readers of committed data see open transactions',
    rule: 'open transactions are hidden',
    file: 'src/partition/producers/producer-state.ts',
    find: 'return Math.min(highWatermark, Math.max(unstable, this.startOffset));',
    replace: 'return highWatermark;',
    simulation,
  },
  {
    name: 'a marker of a newer epoch does not fence',
    rule: 'new producers fence old ones',
    file: 'src/partition/producers/producer-entry.ts',
    find: '  if (info.producerEpoch !== entry.producerEpoch) {\n    entry.producerEpoch = info.producerEpoch;',
    replace:
      '  if (info.producerEpoch !== entry.producerEpoch) {\n    if (info.marker === null) entry.producerEpoch = info.producerEpoch;',
    simulation,
  },
];
