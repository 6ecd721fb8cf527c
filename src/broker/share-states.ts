/** Asks the broker that keeps the state of a share partition, here or elsewhere, and asks again while that moves. */
import { coordinatorPartition, ErrorCode, errorOf } from '../../protocol';
import type { Peers } from '../cluster/types';
import { stateId } from '../coordinator/share-state/states';
import type {
  SharePlace,
  ShareStates,
  StateAnswer,
  StateCall,
  StateCalls,
} from '../coordinator/share-state/types';
import type { BrokerServices } from '../handlers/handler';
import { whenInternalTopic } from '../handlers/internal-topics';
import type { Host } from '../host/host';
import { SHARE_STATE_TOPIC_NAME } from '../metadata/internal-topics';

export interface RoutedShareStatesOptions {
  readonly host: Pick<Host, 'monotonic'>;
  readonly local: ShareStates;
  /** Not called before the first question. */
  readonly services: () => BrokerServices;
  /** null: a single broker. */
  readonly peers: Peers | null;
}

const TOPIC = 'share-state';
/** A question to one broker. */
const ANSWER_MS_MAX = 10_000;
/** Longer than it takes until another broker leads. */
const PATIENCE_MS = 30_000;
const PAUSE_MS = 50;
const PAUSE_MS_MAX = 1_000;

const transient: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
]);

interface Question<Call extends StateCall> {
  readonly call: Call;
  readonly place: SharePlace;
  readonly asked: StateCalls[Call]['asked'];
}

export class RoutedShareStates implements ShareStates {
  readonly #options: RoutedShareStatesOptions;
  #isStopping = false;

  constructor(options: RoutedShareStatesOptions) {
    this.#options = options;
    options.peers?.onAsked(TOPIC, (_from, body, answer) => {
      const { asked, call, place } = JSON.parse(body.toString()) as Question<StateCall>;
      options.local.ask(call, place, asked, (found) => answer(Buffer.from(JSON.stringify(found))));
    });
  }

  stopWaiting(): void {
    this.#isStopping = true;
  }

  ask<Call extends StateCall>(
    call: Call,
    place: SharePlace,
    asked: StateCalls[Call]['asked'],
    done: (answer: StateAnswer<Call>) => void,
  ): void {
    const { monotonic } = this.#options.host;
    const untilMs = monotonic.nowMs() + PATIENCE_MS;
    let pauseMs = PAUSE_MS;
    const attempt = (): void =>
      this.#attempt({ call, place, asked }, (answer) => {
        const isOver = this.#isStopping || monotonic.nowMs() + pauseMs > untilMs;
        if (!transient.has(answer.errorCode) || isOver) {
          done(answer);
          return;
        }
        monotonic.after(pauseMs, attempt);
        pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
      });
    whenInternalTopic(SHARE_STATE_TOPIC_NAME, this.#options.services(), attempt);
  }

  #attempt<Call extends StateCall>(
    question: Question<Call>,
    done: (answer: StateAnswer<Call>) => void,
  ): void {
    const { local, peers, services } = this.#options;
    const { metadata, nodeId } = services();
    const topic = metadata.image.topicsByName.get(SHARE_STATE_TOPIC_NAME);
    const leaderId =
      topic === undefined
        ? -1
        : metadata.leadership(
            topic.id,
            coordinatorPartition(stateId(question.place), topic.partitions.length),
          ).leaderId;
    const { asked, call, place } = question;
    if (leaderId === nodeId) {
      local.ask(call, place, asked, done);
      return;
    }
    const unavailable = {
      errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE,
      errorMessage: errorOf(ErrorCode.COORDINATOR_NOT_AVAILABLE)!.description,
      found: null,
    };
    if (leaderId < 0 || peers === null) {
      done(unavailable);
      return;
    }
    const body = Buffer.from(JSON.stringify(question));
    peers.ask(leaderId, TOPIC, body, ANSWER_MS_MAX, (_error, answer) =>
      done(answer === null ? unavailable : (JSON.parse(answer.toString()) as StateAnswer<Call>)),
    );
  }
}
