/**
 * Compares the producers of replicas, a range of ids at a time. Under load, no two pages show the same index, so the
 * entries in between are applied to the older pages first.
 */
import type { Step } from '../../../protocol/batch';
import type { VerifyFinding } from '../../telemetry/reports';
import { newEntry, noteInfo, type ProducerEntry } from '../producers/producer-entry';
import { expiresAt } from '../producers/producer-state';
import { differentGroups } from './checksums';
import { differenceFinding, nodeNames, type ProducerChange, type Replicas } from './pages';

interface Table {
  readonly appliedIndex: number;
  readonly entries: Map<number, ProducerEntry>;
}

/**
 * Omits the earlier batches and the coordinator's epoch. A replica that 0.4.0 or an earlier release has copied may lack
 * them, until the producer writes again.
 */
function describe(entry: ProducerEntry | undefined, startOffset: number): string {
  if (entry === undefined) return 'no state';
  const { batches, producerEpoch, transactionFirstOffset } = entry;
  const last = batches.at(-1);
  const parts = [`epoch ${producerEpoch}`];
  if (last !== undefined) parts.push(`sequence ${last.lastSequence} at offset ${last.lastOffset}`);
  if (transactionFirstOffset >= 0)
    parts.push(`an open transaction from offset ${Math.max(transactionFirstOffset, startOffset)}`);
  return parts.join(', ');
}

function apply({ appliedIndex, entries }: Table, [index, change]: ProducerChange): void {
  if (index <= appliedIndex) return;
  if (typeof change === 'number') {
    for (const [producerId, entry] of entries) if (expiresAt(entry, change)) entries.delete(producerId);
    return;
  }
  const entry = entries.get(change.producerId) ?? newEntry(change.producerId);
  noteInfo(entry, change);
  entries.set(change.producerId, entry);
}

function* catchUp(
  replicas: Replicas,
  tables: ReadonlyMap<number, Table>,
  producerIds: ReadonlySet<number>,
): Generator<Step, void> {
  const byAge = [...tables].sort(([, one], [, other]) => one.appliedIndex - other.appliedIndex);
  const [nodeId, { appliedIndex }] = byAge.at(-1)!;
  for (let fromIndex = byAge[0]![1].appliedIndex + 1; fromIndex <= appliedIndex;) {
    const { changes, endIndex } = yield* replicas.read(nodeId, { kind: 'changes', fromIndex });
    const wanted = changes.filter(
      ([index, change]) =>
        index <= appliedIndex && (typeof change === 'number' || producerIds.has(change.producerId)),
    );
    for (const table of tables.values()) for (const change of wanted) apply(table, change);
    fromIndex = endIndex;
  }
}

export function* compareProducers(
  replicas: Replicas,
  nodeIds: readonly number[],
): Generator<Step, VerifyFinding | null> {
  for (let fromId = 0; fromId < Number.POSITIVE_INFINITY;) {
    const tables = new Map<number, Table>();
    let endId = Number.POSITIVE_INFINITY;
    for (const nodeId of nodeIds) {
      const page = yield* replicas.read(nodeId, { kind: 'producers', fromId });
      const entries = new Map(page.entries.map((entry) => [entry.producerId, entry]));
      tables.set(nodeId, { appliedIndex: page.position.appliedIndex, entries });
      endId = Math.min(endId, page.endId ?? endId);
    }
    const producerIds = new Set(
      [...tables.values()].flatMap(({ entries }) => [...entries.keys()].filter((id) => id < endId)),
    );
    if (producerIds.size > 0) yield* catchUp(replicas, tables, producerIds);
    for (const producerId of producerIds) {
      const entryOn = (nodeId: number) => tables.get(nodeId)!.entries.get(producerId);
      const stateOn = (nodeId: number): string => describe(entryOn(nodeId), replicas.highest.startOffset);
      const groups = differentGroups(nodeIds, stateOn);
      if (groups === null) continue;
      const states = groups.map((group) => `${stateOn(group[0]!)} on ${nodeNames(group)}`);
      const message = `the replicas differ in producer ${producerId}: ${states.join('; ')}`;
      const offset = Math.max(...nodeIds.map((nodeId) => entryOn(nodeId)?.batches.at(-1)?.firstOffset ?? 0));
      return differenceFinding(groups, { subject: 'producers', message, offset });
    }
    fromId = endId;
  }
  return null;
}
