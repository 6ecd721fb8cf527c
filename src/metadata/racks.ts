/**
 * The placement rule: the replicas of a partition share racks as little as possible. Counting racks is not enough for
 * a Raft group. Five replicas in three racks survive the loss of any rack as 2 + 2 + 1, but not as 3 + 1 + 1.
 */

export interface RackedBroker {
  readonly id: number;
  readonly rack: string | null;
}

/** The most replicas that a partition can lose. One of two continues alone (docs/internals/decisions/0020-two-replicas.md). */
const lossMax = (replicaCount: number): number => (replicaCount === 2 ? 1 : minorityOf(replicaCount));

export const minorityOf = (count: number): number => Math.floor((count - 1) / 2);

export class Racks {
  readonly #names = new Map<number, string | null>();
  readonly #members = new Map<string | number, number[]>();

  constructor(brokers: Iterable<RackedBroker>) {
    for (const { id, rack } of [...brokers].sort((left, right) => left.id - right.id)) {
      this.#names.set(id, rack);
      if (this.#members.get(rack ?? id)?.push(id) === undefined) this.#members.set(rack ?? id, [id]);
    }
  }

  /** A broker without a rack counts as a rack of its own. */
  #keyOf(nodeId: number): string | number {
    return this.#names.get(nodeId) ?? nodeId;
  }

  /** The brokers in the rack of `nodeId`, in the order of their ids. */
  membersWith(nodeId: number): readonly number[] {
    return this.#members.get(this.#keyOf(nodeId))!;
  }

  /** All brokers, in an order that alternates between racks as long as possible. */
  get alternating(): readonly number[] {
    const order: number[] = [];
    for (let round = 0; order.length < this.#names.size; round++)
      for (const members of this.#members.values()) if (round < members.length) order.push(members[round]!);
    return order;
  }

  /** The number of other replicas in the rack of `nodeId`. A new replica belongs where this is lowest. */
  neighbours(replicas: readonly number[], nodeId: number): number {
    const key = this.#keyOf(nodeId);
    let count = 0;
    for (const id of replicas) if (id !== nodeId && this.#keyOf(id) === key) count++;
    return count;
  }

  /** The sum of `neighbours`. Of two placements with equally many replicas, the one with less crowding is better. */
  crowding(replicas: readonly number[]): number {
    return replicas.reduce((sum, id) => sum + this.neighbours(replicas, id), 0);
  }

  /** Whether some placement of this many replicas survives the loss of any rack. */
  canSpread(replicaCount: number, countMax = lossMax(replicaCount)): boolean {
    let room = 0;
    for (const { length } of this.#members.values()) room += Math.min(length, countMax);
    return room >= replicaCount;
  }

  /** Describes a rack whose loss would stop these replicas. null if there is none, or if no placement avoids that. */
  avoidableRisk(replicas: readonly number[], countMax = lossMax(replicas.length)): string | null {
    const crowded = replicas.find((id) => this.neighbours(replicas, id) >= countMax);
    if (crowded === undefined || !this.canSpread(replicas.length, countMax)) return null;
    return `rack ${this.#keyOf(crowded)} has ${this.neighbours(replicas, crowded) + 1} of ${replicas.length}`;
  }

  /** Names the brokers that have no rack although others do. They may share one with any of those. */
  get missingWarning(): string | null {
    const ids = [...this.#names].flatMap(([id, rack]) => (rack === null ? id : []));
    if (ids.length === 0 || ids.length === this.#names.size) return null;
    return `These brokers have no broker.rack, so each counts as a rack of its own: ${ids.join(', ')}`;
  }

  /** Like `avoidableRisk`, as a message about the metadata quorum, which always needs a majority. */
  quorumWarning(voterIds: readonly number[]): string | null {
    const risk = this.avoidableRisk(voterIds, minorityOf(voterIds.length));
    return (
      risk &&
      `The metadata quorum would not survive the loss of a rack: ${risk} voters. Move a vote to another rack`
    );
  }
}
