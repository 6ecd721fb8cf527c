/** Implements `cluster.third.voter.enable`: a quorum of two stops with either voter, and one of three does not. */
import { ErrorCode } from '../../protocol';
import type { MonotonicClock, Timer } from '../host/host';
import type { Metadata } from '../metadata/types';
import type { Logger } from '../telemetry/logger';

const INTERVAL_MS = 500;
const CHANGE_TIMEOUT_MS = 30_000;

export interface ThirdVoterOptions {
  readonly clock: MonotonicClock;
  readonly logger: Logger;
  readonly metadata: () => Pick<Metadata, 'changeVoter' | 'image' | 'voterIds'>;
  readonly isController: () => boolean;
  readonly isAlive: (nodeId: number) => boolean;
}

/** Only the controller acts, so that brokers that join together do not all become voters. */
export class ThirdVoter {
  readonly #options: ThirdVoterOptions;
  #timer: Timer | null = null;
  #isChanging = false;

  constructor(options: ThirdVoterOptions) {
    this.#options = options;
    this.#timer = options.clock.after(INTERVAL_MS, this.#check);
  }

  close(): void {
    this.#timer?.cancel();
  }

  readonly #check = (): void => {
    const { clock, isAlive, isController, logger, metadata } = this.#options;
    const { image, voterIds } = metadata();
    // Once the voters have been changed, they are left to the operator.
    if (image.voterIds !== null || voterIds.length !== 2) return;
    this.#timer = clock.after(INTERVAL_MS, this.#check);
    const third = [...image.nodes.values()].find(({ id }) => !voterIds.includes(id) && isAlive(id));
    if (third === undefined || this.#isChanging || !isController()) return;
    this.#isChanging = true;
    const { id: nodeId, incarnation } = third;
    metadata().changeVoter(
      { nodeId, incarnation, isVoter: true, timeoutMs: CHANGE_TIMEOUT_MS },
      ({ errorCode }) => {
        this.#isChanging = false;
        if (errorCode === ErrorCode.NONE)
          logger.info(`Node ${nodeId} is the third voter of the metadata quorum`);
      },
    );
  };
}
