/**
 * KafkaJS retries a record without a key in the next partition. Where the first attempt is stored, no sequence number then shows
 * that, and a transaction would commit both copies. So all brokers know which transactional calls lack their response.
 */
import {
  ErrorCode,
  errorOf,
  type InputOf,
  type ProduceRequest,
  type ProduceResponse,
} from '../../../protocol';
import { crc32c, producerEpochOf } from '../../../protocol/batch';
import { json, peerNotice } from '../../cluster/peer-message';
import type { PeerIdentity, Peers } from '../../cluster/types';
import { changed } from '../../handlers/access/guard';
import type { Handled } from '../../handlers/common/handler';

type Response = InputOf<typeof ProduceResponse>;

interface Call {
  readonly producerEpoch: number;
  /** A checksum of its partitions. */
  readonly partitions: number;
  /** The client has got an error that it retries, or no response. */
  readonly hasFailed: boolean;
}

/** The call of a KafkaJS transaction that the sender has begun to store, or null once the client has its response. */
const callNotice = peerNotice({
  name: 'gateway.transactional-call',
  body: json<{ readonly transactionalId: string; readonly call: Call | null }>(),
});

/** Only producers that never return after a failure leave a call behind. */
const CALLS_MAX = 1_000;

function callOf({ topicData }: ProduceRequest): Call {
  const names = topicData.flatMap(({ name, partitionData }) =>
    partitionData.map(({ index }) => `${name} ${index}`),
  );
  return {
    producerEpoch: producerEpochOf(topicData[0]!.partitionData[0]!.records!, 0),
    partitions: crc32c(Buffer.from(names.sort().join())),
    hasFailed: false,
  };
}

/** How KafkaJS takes a response: it looks only at the first error, and passes one that it does not retry to the application. */
export function outcomeOf({ responses }: Response): 'succeeded' | 'retried' | 'thrown' {
  const results = responses.flatMap(({ partitionResponses }) => partitionResponses);
  const failed = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  if (failed === undefined) return 'succeeded';
  return errorOf(failed.errorCode)?.retriable === true ? 'retried' : 'thrown';
}

export class CallsInDoubt {
  readonly #peers: Peers;
  /** By transactional id, oldest first. */
  readonly #calls = new Map<string, Call & { readonly gateway: PeerIdentity }>();

  constructor(peers: Peers) {
    this.#peers = peers;
    callNotice.handle(peers, ({ call, transactionalId }, from) => this.#note(transactionalId, call, from));
  }

  /**
   * Whether the request may repeat stored records in other partitions. In the same ones, their leaders recognize it. True only
   * once, because the application must then abort.
   *
   * @param request  Of KafkaJS, with a transactional id and a batch.
   */
  takeDoubt(request: ProduceRequest): boolean {
    const last = this.#calls.get(request.transactionalId!);
    if (last === undefined || !(last.hasFailed || this.#isGone(last.gateway))) return false;
    const { partitions, producerEpoch } = callOf(request);
    if (producerEpoch !== last.producerEpoch || partitions === last.partitions) return false;
    this.#publish(request.transactionalId!, null);
    return true;
  }

  /** Tells the other brokers of the call before `store` sends them its records, and of its end afterwards. */
  track(request: ProduceRequest, store: () => Handled<Response>): Handled<Response> {
    const transactionalId = request.transactionalId!;
    const call = callOf(request);
    this.#publish(transactionalId, call);
    const own = this.#calls.get(transactionalId);
    const end = (hasFailed: boolean): void => {
      if (this.#calls.get(transactionalId) === own)
        this.#publish(transactionalId, hasFailed ? { ...call, hasFailed } : null);
    };
    const handled = changed(store(), (response) => {
      if (outcomeOf(response) === 'retried') end(true);
      return response;
    });
    const cancelled = (): void => {
      end(true);
      handled.cancelled?.();
    };
    return { ...handled, cancelled, sent: () => end(false) };
  }

  #isGone({ bootId, nodeId }: PeerIdentity): boolean {
    if (nodeId === this.#peers.self.nodeId) return false;
    const peer = this.#peers.peer(nodeId);
    return peer?.isHeard !== true || peer.identity.bootId !== bootId;
  }

  #publish(transactionalId: string, call: Call | null): void {
    this.#note(transactionalId, call, this.#peers.self);
    const send = callNotice.prepare(this.#peers, { transactionalId, call });
    for (const { identity } of this.#peers.peers()) send(identity.nodeId);
  }

  #note(transactionalId: string, call: Call | null, gateway: PeerIdentity): void {
    this.#calls.delete(transactionalId);
    if (call !== null) this.#calls.set(transactionalId, { ...call, gateway });
    if (this.#calls.size > CALLS_MAX) this.#calls.delete(this.#calls.keys().next().value!);
  }
}
