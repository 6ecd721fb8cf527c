import type { SimulatedNode } from '../brokers/node';
import { check } from '../violation';

/** By then, every broker that could be elected has heard that a replica is out of sync. */
const ANNOUNCED_MS = 1_000;

/** A replica that was out of sync may return only with the records that it lacked. */
export class InSyncCheck {
  /** The replicas that are out of sync, by partition and node, with the high watermark at the time that they left. */
  readonly #outOfSync = new Map<string, { readonly sinceMs: number; readonly offset: number }>();

  look(nodes: readonly SimulatedNode[], nowMs: number): void {
    const hosted = new Map(nodes.map((node) => [node.nodeId, node.userReplicas()]));
    for (const leader of [...hosted.values()].flat().filter(({ isReady }) => isReady)) {
      const copyOn = (nodeId: number) => hosted.get(nodeId)!.find(({ name }) => name === leader.name);
      if (leader.replicas.some((id) => (copyOn(id)?.leaderEpoch ?? 0) > leader.leaderEpoch)) continue;
      for (const nodeId of leader.replicas) {
        const key = `${leader.name} on node ${nodeId}`;
        const left = this.#outOfSync.get(key);
        if (!leader.reportedInSync.includes(nodeId)) {
          this.#outOfSync.set(key, left ?? { sinceMs: nowMs, offset: leader.highWatermark });
          continue;
        }
        this.#outOfSync.delete(key);
        const copy = copyOn(nodeId);
        if (left === undefined || copy === undefined || nowMs - left.sinceMs < ANNOUNCED_MS) continue;
        check(
          copy.endOffset >= left.offset,
          () => `in-sync: ${key} is in sync again at offset ${copy.endOffset} of ${left.offset}`,
        );
      }
    }
  }
}
