import { ErrorCode } from '../../../protocol';
import { LostError } from './connection';
import type { SimulatedNode } from './node';
import { LOST, Producer, type Row, type Target, TOPIC_ID_VERSION } from './producer';
import type { Scene } from './scene';

export const NO_PRODUCER = { id: -1, epoch: -1, sequence: -1 };
/** A batch of this size goes straight into its segment, so it needs new files and meets a full disk at once. */
export const LARGE_SIZE_BYTES = 150_000;

type TopicPartition = Omit<Target, 'ledger'>;

export function targetOf(scene: Scene, { index, topicId, topicName }: TopicPartition): Target {
  return { topicName, topicId, index, ledger: scene.ledger.partition(topicName, { topicId, index }) };
}

/** Sends one batch with `acks=all` to a chosen broker. It has its own connection, so that it holds up no other write. */
export class DirectWriter extends Producer {
  constructor(
    scene: Scene,
    private readonly timeoutMs = 1_000,
  ) {
    super(scene, `direct-${scene.count('direct writes')}`);
  }

  /** The ledger expects no record that was written while the operator may destroy it. */
  async write(node: SimulatedNode, partition: TopicPartition, ...rows: readonly Partial<Row>[]) {
    const target = targetOf(this.scene, partition);
    const batch = this.batchOf(
      target,
      NO_PRODUCER,
      rows.map((row) => ({ key: null, sizeBytes: 0, isTombstone: false, ...row })),
    );
    const sending = { versionMin: TOPIC_ID_VERSION, timeoutMs: this.timeoutMs };
    let outcome = LOST;
    try {
      outcome = await this.send(await this.connect(node.nodeId), target, batch.bytes, -1, sending);
    } catch (error) {
      if (!(error instanceof LostError)) throw error;
    }
    this.close();
    if (outcome.errorCode === ErrorCode.NONE && !this.scene.isTampering) this.told(target, batch, outcome);
    return { ...outcome, value: batch.values[0]! };
  }
}
