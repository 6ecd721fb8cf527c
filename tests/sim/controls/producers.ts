/** Producers that keep their ids, epochs and sequence numbers whatever happens to the brokers. */
import {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  EndTxnRequest,
  EndTxnResponse,
  ErrorCode,
  InitProducerIdRequest,
  InitProducerIdResponse,
} from '../../../protocol';
import { accept, ResponseError } from '../brokers/client';
import { check } from '../violation';
import { TopicClient } from './topics';

const TRANSACTION = 1;
const TRANSACTIONAL_ID = 'cashier';
const TRANSACTION_TIMEOUT_MS = 600_000;

abstract class Producer extends TopicClient {
  protected writer = { producerId: -1, producerEpoch: -1, baseSequence: 0 };

  protected async initialize(transactionalId: string | null): Promise<void> {
    const exchange = { request: InitProducerIdRequest, response: InitProducerIdResponse };
    await this.insist(async () => {
      const node =
        transactionalId === null ? this.anyNode() : await this.coordinatorOf(transactionalId, TRANSACTION);
      const response = await this.request(node, exchange, {
        transactionalId,
        transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
      });
      expectSuccess(response.errorCode, 'InitProducerId');
      this.become(response);
    });
  }

  protected become({ producerId, producerEpoch }: { producerId: number; producerEpoch: number }): void {
    this.model.issued(`producer ${producerId} with epoch ${producerEpoch}`);
    this.writer = { producerId, producerEpoch, baseSequence: 0 };
  }
}

export class IdempotentProducer extends Producer {
  start(): Promise<void> {
    return this.initialize(null);
  }

  async send(): Promise<void> {
    if (this.writer.producerId < 0) await this.start();
    const value = this.model.newValue();
    await this.insist(async () =>
      accept(await this.produce('orders', value, this.writer), `Produce of ${this.name}`),
    );
    this.writer.baseSequence++;
    this.model.stored('orders', [value]);
  }
}

export class TransactionalProducer extends Producer {
  /** Transaction version 2. */
  readonly #bumpsEpoch = this.random.chance(0.5);
  /** The values of the open transaction. */
  #values: string[] = [];
  #mustAbort = false;
  #mustStart = true;

  /** Its open transaction has timed out, or lost its records. */
  interrupt(): void {
    this.#mustAbort ||= this.#values.length > 0;
  }

  /** Its transactional id has expired. */
  expire(): void {
    this.interrupt();
    this.#mustStart = true;
  }

  async start(): Promise<void> {
    await this.initialize(TRANSACTIONAL_ID);
    this.#values = [];
    this.#mustAbort = false;
    this.#mustStart = false;
  }

  async send(): Promise<void> {
    if (this.#mustAbort) await this.#failToCommit();
    if (this.#mustStart) await this.start();
    if (!this.#bumpsEpoch) await this.insist(() => this.#addPartition());
    const value = this.model.newValue();
    const writer = { ...this.writer, transactionalId: TRANSACTIONAL_ID, addsPartition: this.#bumpsEpoch };
    await this.insist(async () =>
      expectSuccess(await this.produce('payments', value, writer), 'transactional Produce'),
    );
    this.writer.baseSequence++;
    this.#values.push(value);
  }

  async commit(): Promise<void> {
    if (this.#values.length === 0 || this.#mustAbort) await this.send();
    await this.insist(async () => {
      const response = await this.#end();
      expectSuccess(response.errorCode, 'EndTxn');
      if (this.#bumpsEpoch) this.become(response);
    });
    this.model.stored('payments', this.#values.splice(0));
  }

  async #failToCommit(): Promise<void> {
    await this.insist(async () => {
      const { errorCode } = await this.#end();
      check(errorCode !== ErrorCode.NONE, () => `an interrupted transaction was committed: ${this.#values}`);
      const error = new ResponseError(errorCode, 'EndTxn');
      if (error.mayHelpLater) throw error;
    });
    this.#mustStart = true;
  }

  async #end() {
    const { producerId, producerEpoch } = this.writer;
    return this.request(
      await this.coordinatorOf(TRANSACTIONAL_ID, TRANSACTION),
      { request: EndTxnRequest, response: EndTxnResponse },
      { transactionalId: TRANSACTIONAL_ID, producerId, producerEpoch, committed: true },
      this.#bumpsEpoch ? { versionMin: 5 } : { versionMax: 4 },
    );
  }

  async #addPartition(): Promise<void> {
    const { resultsByTopicV3AndBelow } = await this.request(
      await this.coordinatorOf(TRANSACTIONAL_ID, TRANSACTION),
      { request: AddPartitionsToTxnRequest, response: AddPartitionsToTxnResponse },
      {
        transactions: [],
        v3AndBelowTransactionalId: TRANSACTIONAL_ID,
        v3AndBelowProducerId: this.writer.producerId,
        v3AndBelowProducerEpoch: this.writer.producerEpoch,
        v3AndBelowTopics: [{ name: 'payments', partitions: [0] }],
      },
      { versionMax: 3 },
    );
    expectSuccess(
      resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode,
      'AddPartitionsToTxn',
    );
  }
}

/** Like `accept`, but a client also retries while the previous transaction ends. */
function expectSuccess(errorCode: number, what: string): void {
  const isBusy = errorCode === ErrorCode.CONCURRENT_TRANSACTIONS;
  accept(isBusy ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : errorCode, what);
}
