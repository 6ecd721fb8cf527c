/** The requests of brokers for what share groups have done with partitions. */
import {
  DeleteShareGroupStateRequest,
  DeleteShareGroupStateResponse,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  InitializeShareGroupStateRequest,
  InitializeShareGroupStateResponse,
  ReadShareGroupStateRequest,
  ReadShareGroupStateResponse,
  ReadShareGroupStateSummaryRequest,
  ReadShareGroupStateSummaryResponse,
  WriteShareGroupStateRequest,
  WriteShareGroupStateResponse,
} from '../../protocol';
import { uuidToBase64 } from '../../src/metadata/topic-id';
import { elapse } from './memory-client';
import { startShareBroker } from './share-groups';
import type { SimulatedBroker } from './simulated-broker';
import { createTopic } from './topics';

/** The state of partition 0 of topic `t` for group `g`. */
export class StateClient {
  private constructor(
    readonly broker: SimulatedBroker,
    readonly topicId: string,
  ) {}

  static async start(): Promise<StateClient> {
    const broker = await startShareBroker();
    const client = new StateClient(broker, await createTopic(broker, 't'));
    const requested = { keyType: 2, coordinatorKeys: [`g:${uuidToBase64(client.topicId)}:0`] };
    for (let tries = 0; tries < 20; tries++) {
      const found = await broker.request(FindCoordinatorRequest, FindCoordinatorResponse, 6, requested);
      if (found.coordinators[0]!.errorCode === 0) return client;
      await elapse(broker.world, 100);
    }
    throw new Error('no share coordinator');
  }

  #topics<Partition extends object>(partition: Partition) {
    const partitions = [{ partition: 0, ...partition }];
    return { groupId: 'g', topics: [{ topicId: this.topicId, partitions }] };
  }

  async initialize(stateEpoch: number, startOffset: number) {
    const requested = this.#topics({ stateEpoch, startOffset });
    return only(
      await this.broker.request(
        InitializeShareGroupStateRequest,
        InitializeShareGroupStateResponse,
        0,
        requested,
      ),
    );
  }

  async read(leaderEpoch: number) {
    const requested = this.#topics({ leaderEpoch });
    return only(
      await this.broker.request(ReadShareGroupStateRequest, ReadShareGroupStateResponse, 0, requested),
    );
  }

  async write(
    stateEpoch: number,
    leaderEpoch: number,
    startOffset: number,
    stateBatches: { firstOffset: number; lastOffset: number; deliveryState: number; deliveryCount: number }[],
    version = 1,
  ) {
    const change = { stateEpoch, leaderEpoch, startOffset, stateBatches };
    const requested = this.#topics({ ...change, ...(version > 0 && { deliveryCompleteCount: 0 }) });
    return only(
      await this.broker.request(
        WriteShareGroupStateRequest,
        WriteShareGroupStateResponse,
        version,
        requested,
      ),
    );
  }

  async delete() {
    return only(
      await this.broker.request(
        DeleteShareGroupStateRequest,
        DeleteShareGroupStateResponse,
        0,
        this.#topics({}),
      ),
    );
  }

  async summarize(version = 1) {
    const requested = this.#topics({ leaderEpoch: 0 });
    return only(
      await this.broker.request(
        ReadShareGroupStateSummaryRequest,
        ReadShareGroupStateSummaryResponse,
        version,
        requested,
      ),
    );
  }
}

const only = <Partition>({
  results,
}: {
  readonly results: readonly { readonly partitions: readonly Partition[] }[];
}): Partition => results[0]!.partitions[0]!;
