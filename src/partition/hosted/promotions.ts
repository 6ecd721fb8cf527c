/** The unclean election of a partition that has a surviving copy, on an operator's request. */

import type { LogKey } from '../../../storage';
import { json, peerCall } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import { about } from '../../telemetry/about';
import type { Logger } from '../../telemetry/logger';
import type { PartitionReplica } from '../replica/partition';
import { requestCopyStates } from './copy-states';
import { type Copy, continueFromOwnCopy } from './recovery-elections';

/** Offers the leadership in an unclean election. Returns null if the receiver's copy is not the one to continue from. */
const promoteCall = peerCall({
  name: 'partition.promote',
  request: json<LogKey>(),
  response: json<PromotionResult | null>(),
});

const REQUEST_TIMEOUT_MS = 10_000;

export interface PromotionResult {
  readonly isPromoted: boolean;
  /** For the operator. */
  readonly message: string;
}

export interface PromotionsOptions {
  readonly peers: Pick<Peers, 'onRequest' | 'peer' | 'request' | 'self'>;
  readonly logger: Logger;
  find(key: LogKey): PartitionReplica | undefined;
}

const failed = (message: string): PromotionResult => ({ isPromoted: false, message });

const unreachable = (nodeId: number): PromotionResult =>
  failed(
    `Broker ${nodeId} is down or unreachable, and may have more records than the others. Start it first, with an empty directory if its disk is lost.`,
  );

export class Promotions {
  readonly #options: PromotionsOptions;

  constructor(options: PromotionsOptions) {
    this.#options = options;
    promoteCall.handle(options.peers, (key, respond) => this.#promoteOwn(key, respond));
  }

  /** Offers the leadership to each of these brokers in turn. Only the one with the most complete copy takes it. */
  promote(key: LogKey, [nodeId, ...rest]: readonly number[], done: (result: PromotionResult) => void): void {
    const { peers } = this.#options;
    if (nodeId === undefined)
      return done(
        failed(
          'No replica was promoted: the replicas can elect a leader themselves, or the most complete one is damaged, fenced or still starting.',
        ),
      );
    const next = (result: PromotionResult | null): void =>
      result === null ? this.promote(key, rest, done) : done(result);
    if (nodeId === peers.self.nodeId) return this.#promoteOwn(key, next);
    promoteCall.send(peers, nodeId, key, REQUEST_TIMEOUT_MS, (error, result) =>
      next(error === null ? result : unreachable(nodeId)),
    );
  }

  /** `done(null)` if the copy of this broker is not the one to continue from. */
  #promoteOwn(key: LogKey, done: (result: PromotionResult | null) => void): void {
    const { find, logger, peers } = this.#options;
    const replica = find(key);
    if (replica === undefined) return done(null);
    const decide = (others: readonly Copy[]): void => {
      if (find(key) !== replica || !continueFromOwnCopy(replica, peers.self, others, [])) return done(null);
      const message = `${replica.name} continues from the copy on broker ${peers.self.nodeId}, at offset ${replica.log.endOffset}`;
      about(logger, { topic: replica.topicName }).warn(
        `${message}, after an unclean election. Records that only the lost disks had are lost`,
      );
      replica.membership.whenReady((error) =>
        done(error === null ? { isPromoted: true, message } : failed(error.message)),
      );
    };
    const collect = ([nodeId, ...rest]: readonly number[], others: readonly Copy[]): void => {
      if (nodeId === undefined) return decide(others);
      requestCopyStates(peers, nodeId, [replica], (states) => {
        if (states === null) done(unreachable(nodeId));
        else collect(rest, [...others, { ...states[0]!, ...peers.peer(nodeId)!.identity }]);
      });
    };
    collect(
      replica.replicas.filter((nodeId) => nodeId !== peers.self.nodeId),
      [],
    );
  }
}
