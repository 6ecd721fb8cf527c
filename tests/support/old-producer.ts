/** A connection to a `MovingCluster` that writes with the last version of Produce that KafkaJS knows. */
import { errorName, ProduceRequest, ProduceResponse } from '../../protocol';
import { setLeaderEpoch, setMaxTimestamp, stampCrc } from '../../protocol/batch';
import { type TestBatch, textBatch } from './fixtures';
import { decodeReply, MemoryClient } from './memory-client';
import type { MovingCluster } from './moving-cluster';

export interface Writing extends TestBatch {
  readonly index?: number;
  readonly acks?: number;
  /** KafkaJS gives 0. */
  readonly leaderEpoch?: number;
  /** Sarama before 1.45.1 gives -1. */
  readonly maxTimestamp?: number;
  readonly transactionalId?: string;
}

/** Other clients give -1 as the epoch too. */
const KAFKAJS_WITHOUT_IDEMPOTENCE = '-1/0/0';

export class OldProducer {
  readonly #awaited: number[] = [];

  private constructor(
    readonly cluster: MovingCluster,
    readonly client: MemoryClient,
    readonly version: number,
  ) {}

  static async connect(
    cluster: MovingCluster,
    nodeId: number,
    { from = '192.0.2.1', version = 7 } = {},
  ): Promise<OldProducer> {
    return new OldProducer(
      cluster,
      await MemoryClient.connect(cluster.world, 9092, `10.0.0.${nodeId}`, from),
      version,
    );
  }

  /** Does not wait for the response. */
  send(
    text: string,
    { acks = -1, index = 0, leaderEpoch = 0, maxTimestamp, transactionalId, ...batch }: Writing = {},
  ): void {
    const records = textBatch(text, { producer: KAFKAJS_WITHOUT_IDEMPOTENCE, ...batch });
    setLeaderEpoch(records, 0, leaderEpoch);
    if (maxTimestamp !== undefined) {
      setMaxTimestamp(records, 0, maxTimestamp);
      stampCrc(records, 0);
    }
    const topicData = [{ name: 't', partitionData: [{ index, records }] }];
    if (acks !== 0) this.#awaited.push(this.client.sent);
    const body = { transactionalId: transactionalId ?? null, acks, timeoutMs: 30_000, topicData };
    this.client.send(ProduceRequest, this.version, body);
  }

  /** The base offset or the error of each request since the last call. */
  async results(): Promise<(number | string)[]> {
    const positions = this.#awaited.splice(0);
    await this.cluster.untilTrue(() => this.client.frames.length > positions.at(-1)!);
    return positions.map((at) => {
      const { responses } = decodeReply(ProduceResponse, this.version, this.client.frames[at]!);
      const { baseOffset, errorCode } = responses[0]!.partitionResponses[0]!;
      return errorCode === 0 ? baseOffset : errorName(errorCode);
    });
  }

  async write(text: string, writing?: Writing): Promise<number | string> {
    this.send(text, writing);
    return (await this.results()).at(-1)!;
  }
}
