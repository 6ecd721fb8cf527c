/**
 * Notices that the cluster has two histories of its metadata (docs/internals/decisions/0022-rollbacks.md). An only voter
 * that was restored is elected by itself, so its word proves nothing. The nodes with the newer history show it: they reach
 * the controller, but do not follow it. Both show in their fitness status.
 */
import type { Fitness } from '../../cluster/fitness';
import { cannotWrite } from '../../telemetry/unfit-reasons';
import type { ClusterImage } from '../image';

/** This node's view of the metadata quorum. It is not used before the metadata log is open. */
export interface QuorumView {
  readonly nodeId: number;
  readonly fitness: Pick<Fitness, 'hasController' | 'reaches' | 'reasonOf'>;
  image(): Pick<ClusterImage, 'brokers' | 'nodes'>;
  /** -1 if there is none. */
  controllerId(): number;
  voterIds(): readonly number[];
  /** Of the process with which this node has contact. */
  incarnationOf(nodeId: number): string | undefined;
  /** The state of this node's copy of the metadata log. */
  ownCopy(): { readonly isFenced: boolean; readonly awaitsRepair: boolean };
}

/** A node that has just reached the controller follows it long before this many checks. */
const DISSENT_CHECKS_MIN = 8;

export class HistoryDispute {
  readonly #view: QuorumView;
  /** By node id, the number of consecutive checks at which the node has not followed the only voter. */
  #nonFollowerChecks = new Map<number, number>();
  readonly #dissenterIds = new Set<number>();
  #hasOtherHistory = false;

  constructor(view: QuorumView) {
    this.#view = view;
  }

  /** The nodes that reject the history of this image. A node stays listed while it is away. */
  get dissenterIds(): number[] {
    return [...this.#dissenterIds];
  }

  /** This node has kept its own history, and so does not get the changes of the other side. */
  get hasOtherHistory(): boolean {
    return this.#hasOtherHistory || this.#view.ownCopy().isFenced;
  }

  /** Other nodes have metadata that this image will never get from its controller. */
  get isRejected(): boolean {
    return this.#dissenterIds.size > 0;
  }

  /** There is a sign of another history, which may still turn out to be a node that is starting. */
  get isSuspected(): boolean {
    return this.hasOtherHistory || this.isRejected || this.#findNonFollowers().length > 0;
  }

  /** Called periodically. */
  check(): void {
    const { controllerId, fitness, image, ownCopy } = this.#view;
    const { awaitsRepair, isFenced } = ownCopy();
    if (isFenced) this.#hasOtherHistory = true;
    else if (controllerId() >= 0 && !awaitsRepair) this.#hasOtherHistory = false;

    const before = this.#nonFollowerChecks;
    this.#nonFollowerChecks = new Map(this.#findNonFollowers().map((id) => [id, (before.get(id) ?? 0) + 1]));
    for (const [id, checks] of this.#nonFollowerChecks) {
      // A node that is slow to start calls itself isolated only after it has opened its metadata log.
      if (checks >= DISSENT_CHECKS_MIN && fitness.reasonOf(id) === 'isolated') this.#dissenterIds.add(id);
    }
    for (const id of this.#dissenterIds)
      if (fitness.hasController(id) || !image().nodes.has(id)) this.#dissenterIds.delete(id);
  }

  /**
   * With several voters, an election has chosen the history. A node cannot follow at all if its disk takes no entries,
   * or is a new one that is not registered yet.
   */
  #findNonFollowers(): number[] {
    const { fitness, image, incarnationOf, voterIds } = this.#view;
    const controllerId = this.#view.controllerId();
    if (controllerId < 0 || voterIds().length !== 1) return [];
    return [...image().nodes.keys()].filter(
      (id) =>
        id !== controllerId &&
        fitness.hasController(id) === false &&
        fitness.reaches(id, controllerId) &&
        incarnationOf(id) === image().nodes.get(id)!.incarnation &&
        !cannotWrite(fitness.reasonOf(id)),
    );
  }
}
