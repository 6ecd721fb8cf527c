/** A broker's producer ids: one block in use, the next one requested before the first is empty. */
import { ErrorCode } from '../../../protocol';
import type { OperationResult } from '../../replicated/machine';
import type { ProducerIdBlock } from '../controller/producer-ids';

/** Requests the next block when this many ids are left, enough for two turns with 50 new producers each. */
const REFILL_AT = 100;

export interface ProducerIdResult {
  readonly errorCode: ErrorCode;
  /** -1 on error. */
  readonly producerId: number;
}

type RequestBlock = (producerIdMin: number, done: (result: OperationResult<ProducerIdBlock>) => void) => void;

export class ProducerIdStock {
  readonly #requestBlock: RequestBlock;
  #floor = 0;
  #nextId = 0;
  #endId = 0;
  #following: ProducerIdBlock | null = null;
  #isRequested = false;
  readonly #waiting: ((result: ProducerIdResult) => void)[] = [];

  constructor(requestBlock: RequestBlock) {
    this.#requestBlock = requestBlock;
  }

  take(done: (result: ProducerIdResult) => void): void {
    this.#waiting.push(done);
    this.#serve();
  }

  /** The metadata no longer records the blocks of this broker, so another one may get them. */
  discard(): void {
    this.#nextId = this.#endId;
    this.#following = null;
  }

  /** From now on, uses only blocks that were requested with at least this minimum. */
  raiseFloor(floor: number): void {
    if (floor <= this.#floor) return;
    this.#floor = floor;
    this.discard();
  }

  #serve(): void {
    while (this.#waiting.length > 0) {
      if (this.#nextId === this.#endId && !this.#startFollowing()) break;
      this.#waiting.shift()!({ errorCode: ErrorCode.NONE, producerId: this.#nextId++ });
    }
    if (this.#endId - this.#nextId <= REFILL_AT && this.#following === null) this.#request();
  }

  #startFollowing(): boolean {
    if (this.#following === null) return false;
    const { firstProducerId, size } = this.#following;
    this.#following = null;
    this.#nextId = firstProducerId;
    this.#endId = firstProducerId + size;
    return true;
  }

  #request(): void {
    if (this.#isRequested) return;
    this.#isRequested = true;
    const floor = this.#floor;
    this.#requestBlock(floor, ({ refused, response }) => {
      this.#isRequested = false;
      if (refused === null) {
        if (floor === this.#floor) this.#following = response;
        this.#serve();
        return;
      }
      // Clients retry after this error; after NOT_CONTROLLER they would look for another broker in vain.
      for (const done of this.#waiting.splice(0)) {
        done({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, producerId: -1 });
      }
    });
  }
}
