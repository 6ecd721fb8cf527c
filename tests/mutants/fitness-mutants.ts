import type { Mutant } from './mutant';

const rule = 'unfit brokers stop nothing';
const simulation = 'tests/sim/liveness-sim.ts';
const cluster = 'tests/src/broker/fitness.slow.test.ts';

/** Brokers that stay in service despite a lasting fault. */
export const FITNESS_MUTANTS: readonly Mutant[] = [
  {
    name: 'a broker that is cut off from the controller stays fit',
    rule,
    file: 'src/cluster/fitness.ts',
    find: 'this.#cutOffMs > graceMs ? reason : null',
    replace: 'null',
    simulation,
  },
  {
    name: 'a broker names only the leaders that it reaches itself',
    rule,
    file: 'src/metadata/log/peers.ts',
    find: ' || this.#fitness.isReachedByPeer(nodeId)',
    replace: '',
    simulation,
  },
  {
    name: 'an isolated broker keeps its clients',
    rule,
    file: 'src/handlers/turn-away.ts',
    find: 'nowMs >= connection.turnAwayAtMs',
    replace: 'false',
    simulation,
  },
  {
    name: 'an isolated broker keeps the clients that look for a coordinator',
    rule,
    file: 'src/handlers/10-find-coordinator.ts',
    find: 'keys.some(isUnavailable)',
    replace: 'false',
    simulation,
  },
  {
    name: 'our client never returns to a broker that it once failed to reach',
    rule,
    file: 'src/client/cluster.ts',
    find: 'this.#clock.nowMs() + this.timeoutMs',
    replace: 'Number.MAX_SAFE_INTEGER',
    simulation,
  },
  {
    name: 'a coordinator needs a direct link to each leader',
    rule: 'transactions do not hang',
    file: 'src/cluster/relay.ts',
    find: 'this.#routes.nextHopTo(toId)',
    replace: 'toId',
    simulation,
  },
  {
    name: 'a relayed request is handled after a later one',
    rule: 'transactions end as decided',
    file: 'src/cluster/relay.ts',
    find: 'sequence <= (newest.get(sender) ?? 0)',
    replace: 'false',
    simulation: 'tests/src/cluster/relay.test.ts',
  },
  {
    name: 'a broker with a full disk stays fit',
    rule,
    file: 'src/broker/disk-health.ts',
    find: "this.isFull ? 'disk-full' : null",
    replace: 'null',
    simulation,
  },
  {
    name: 'a broker with a failed disk stays fit',
    rule,
    file: 'src/broker/disk-health.ts',
    find: "!this.isFull)) return 'disk-failed';",
    replace: '!this.isFull)) return null;',
    simulation,
  },
  {
    name: 'a broker with a stalled disk stays fit',
    rule,
    file: 'src/broker/disk-watchdog.ts',
    find: 'return this.#recoveryLeftMs > 0;',
    replace: 'return false;',
    simulation,
  },
  {
    name: 'an unfit broker gets its preferred leaderships back',
    rule,
    file: 'src/broker/moves/leaderships.ts',
    find: ' && succession.mayLead(replica, preferred)',
    replace: '',
    simulation: cluster,
  },
  {
    name: 'a leader runs ahead of its disk without a limit',
    rule,
    file: 'src/partition/replica/partition.ts',
    find: 'const index = isAhead ?',
    replace: 'const index = false ?',
    simulation: cluster,
  },
  {
    name: 'a follower runs ahead of its disk without a limit',
    rule,
    file: 'src/partition/raft/member.ts',
    find: 'if (this.#mustWaitForDisk(message)) return;',
    replace: '',
    simulation: cluster,
  },
];
