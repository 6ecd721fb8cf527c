/**
 * Finds the partitions that would take no writes if a node stopped now. The in-sync replicas cannot tell: they include
 * replicas that have lagged for up to `replica.lag.time.max.ms`. So each leader reports which voters have all its entries.
 */
import { json, noBody, peerCall } from '../cluster/peer-message';
import type { MonotonicClock } from '../host/host';
import { faultTexts } from '../metadata/availability';
import type { BrokerMetadata } from '../metadata/log/metadata';
import {
  alwaysNeeds,
  type CheckedGroup,
  type GroupState,
  obstacleOf,
  soundVoters,
} from '../metadata/stop-obstacles';
import { METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../metadata/topic-names';
import { isMoving, originOf, targetOf } from '../metadata/transitions';
import type { PartitionImage, QuorumImage, TopicImage } from '../metadata/types';
import type { RaftNode } from '../partition/context';
import type { LinkFaultReport, StopObstacle } from '../telemetry/reports';
import { unfitTexts } from '../telemetry/unfit-reasons';
import { type Availability, type AvailabilityOptions, keyOf } from './availability';

export interface StopCheckOptions extends AvailabilityOptions {
  readonly clock: MonotonicClock;
  readonly availability: Availability;
  readonly linkFaults: () => readonly LinkFaultReport[];
  readonly metadata: () => BrokerMetadata;
}

type LedGroups = readonly (readonly [key: string, state: GroupState])[];

/** Lists the voters of the partitions that the receiver leads, and which of them have caught up. */
const votersCall = peerCall({
  name: 'partition.voters',
  request: noBody,
  response: json<LedGroups>(),
});

/** A voter has caught up if, within this time, it stores the entries that its leader had when the check began. */
const CATCH_UP_MS = 1_000;
const POLL_MS = 50;
const REQUEST_TIMEOUT_MS = 3_000;

/** By node id, for the nodes that have responded. */
type Responses = ReadonlyMap<number, ReadonlyMap<string, GroupState>>;

export class StopCheck {
  readonly #options: StopCheckOptions;
  /** Checks that arrive during a survey share the next one, so that clients cannot multiply its cost. */
  #waiting: ((responses: Responses, quorum: QuorumImage | null) => void)[] = [];
  #isSurveying = false;

  constructor(options: StopCheckOptions) {
    this.#options = options;
    votersCall.handle(options.peers, (_request, respond) => this.#surveyOwn(respond));
  }

  check(nodeId: number, done: (obstacles: StopObstacle[]) => void): void {
    this.#waiting.push((responses, quorum) => done([...this.#obstacles(nodeId, responses, quorum)]));
    this.#survey();
  }

  #survey(): void {
    if (this.#isSurveying || this.#waiting.length === 0) return;
    this.#isSurveying = true;
    const waiting = this.#waiting.splice(0);
    const { availability, metadata } = this.#options;
    this.#surveyLeaders((responses) => {
      const finish = (quorum: QuorumImage | null): void => {
        this.#isSurveying = false;
        for (const done of waiting) done(responses, quorum);
        this.#survey();
      };
      availability.refresh(() =>
        metadata().catchUp(REQUEST_TIMEOUT_MS, (isNewest) =>
          isNewest ? metadata().describeQuorum(finish) : finish(null),
        ),
      );
    });
  }

  #surveyLeaders(done: (responses: Responses) => void): void {
    const { config, peers } = this.#options;
    const heard = [...(peers?.peers() ?? [])].filter(({ isHeard }) => isHeard);
    const responses = new Map<number, ReadonlyMap<string, GroupState>>();
    let missing = heard.length + 1;
    for (const { identity } of heard) {
      votersCall.send(peers!, identity.nodeId, null, REQUEST_TIMEOUT_MS, (error, groups) => {
        if (error === null) responses.set(identity.nodeId, new Map(groups));
        if (--missing === 0) done(responses);
      });
    }
    this.#surveyOwn((groups) => {
      responses.set(config.nodeId, new Map(groups));
      if (--missing === 0) done(responses);
    });
  }

  #surveyOwn(done: (groups: LedGroups) => void): void {
    const { clock, registry } = this.#options;
    const led = [...registry.all()].flatMap((replica) => {
      const { node } = replica.membership;
      return node !== null && replica.isReady ? { replica, node, index: node.lastIndex } : [];
    });
    const deadlineMs = clock.nowMs() + CATCH_UP_MS;
    const poll = (): void => {
      const isAwaited = led.some(({ index, node }) =>
        connectedVoters(node).some(({ matchIndex }) => matchIndex < index),
      );
      if (isAwaited && clock.nowMs() < deadlineMs) return void clock.after(POLL_MS, poll);
      done(
        led
          .filter(({ replica }) => replica.isReady)
          .map(({ index, node, replica }) => [keyOf(replica.topicId, replica.index), stateOf(node, index)]),
      );
    };
    poll();
  }

  *#obstacles(nodeId: number, responses: Responses, quorum: QuorumImage | null): Generator<StopObstacle> {
    const { availability, fitness, metadata } = this.#options;
    const { image, voterIds } = metadata();
    const ofQuorum = { topic: METADATA_TOPIC_NAME, partition: 0 };
    // The only suspect may stop, because correcting its settings takes a restart.
    for (const { message, suspectIds } of this.#options.linkFaults())
      if (suspectIds.some((id) => id !== nodeId))
        yield { ...ofQuorum, message, isUnavoidable: false, isLinkFault: true };
    const controllers = quorum && this.#quorumGroup(quorum, responses);
    if (controllers === null)
      return yield { ...ofQuorum, message: 'no controller responds', isUnavoidable: false };
    const stop = {
      nodeId,
      controllerIds: soundVoters(controllers, nodeId),
      reaches: (fromId: number, toId: number) => fitness.reaches(fromId, toId),
    };
    const quorumObstacle = obstacleOf(controllers, stop);
    const endsQuorum = alwaysNeeds(nodeId, voterIds, 1, false);
    if (quorumObstacle !== null) yield { ...ofQuorum, message: quorumObstacle, isUnavoidable: endsQuorum };
    const hasPermits = !endsQuorum;
    for (const topic of image.topicsByName.values()) {
      for (const partition of topic.partitions) {
        const replicas = originOf(partition);
        const copiesMin = Math.min(availability.minInSyncCountOf(topic), replicas.length);
        const state = this.#partitionState(topic, partition, responses);
        const faultOf = (id: number) => this.#faultOf(id, topic.id, partition.index, responses);
        // Until the node has stopped, a reassignment may complete with its help.
        const target = targetOf(partition);
        const mayComplete = isMoving(partition) && target.includes(nodeId) && faultOf(nodeId) === null;
        const group = state && {
          ...state,
          voterSets: mayComplete ? [...state.voterSets, target] : state.voterSets,
          copiesMin,
          mayContinueAlone: (id: number) => hasPermits && (partition.transition?.permit?.nodeId ?? id) === id,
          faultOf,
        };
        const message = group === undefined ? 'no leader responds' : obstacleOf(group, stop);
        if (message === null) continue;
        const isUnavoidable = !isMoving(partition) && alwaysNeeds(nodeId, replicas, copiesMin, hasPermits);
        yield { topic: topic.name, partition: partition.index, message, isUnavoidable };
      }
    }
  }

  #quorumGroup({ highWatermark, leaderId, replicas }: QuorumImage, responses: Responses): CheckedGroup {
    const voters = replicas.filter(({ isVoter }) => isVoter);
    const state = responses.get(leaderId)?.get(keyOf(METADATA_TOPIC_ID, 0)) ?? {
      leaderId,
      voterSets: [voters.map(({ nodeId }) => nodeId)],
      caughtUp: voters.flatMap(({ endOffset, isConnected, nodeId }) =>
        isConnected && endOffset >= highWatermark ? nodeId : [],
      ),
    };
    const faultOf = (id: number) => this.#faultOf(id, METADATA_TOPIC_ID, 0, responses);
    return { ...state, copiesMin: 1, mayContinueAlone: () => false, faultOf };
  }

  #partitionState(
    { id }: TopicImage,
    partition: PartitionImage,
    responses: Responses,
  ): GroupState | undefined {
    const { leaderId } = this.#options.metadata().leadership(id, partition.index);
    return responses.get(leaderId)?.get(keyOf(id, partition.index));
  }

  #faultOf(nodeId: number, topicId: string, index: number, responses: Responses): string | null {
    const { availability, fitness, metadata } = this.#options;
    const fault = availability.faultOf(nodeId, topicId, index);
    if (fault !== null) return faultTexts[fault];
    const isFenced = metadata().image.brokers.get(nodeId)?.isFenced === true;
    const reason = fitness.reasonOf(nodeId) ?? (isFenced ? 'fenced' : null);
    if (reason !== null) return unfitTexts[reason];
    return responses.has(nodeId) ? null : 'does not respond';
  }
}

const connectedVoters = ({ state }: RaftNode) =>
  state.progress.filter(
    ({ id, isConnected, isOutgoing, isVoter }) =>
      (isVoter || isOutgoing) && (isConnected || id.nodeId === state.self.nodeId),
  );

function stateOf(leader: RaftNode, index: number): GroupState {
  const { outgoing, voters } = leader.membership!;
  const connected = connectedVoters(leader);
  // While a new disk replaces an old one, a node has two voters, and counts only once the old one is gone.
  const isReplaced = (nodeId: number): boolean =>
    leader.state.progress.some(
      (one) => one.id.nodeId === nodeId && one.isOutgoing && !connected.includes(one),
    );
  return {
    leaderId: leader.state.self.nodeId,
    voterSets: [voters, outgoing]
      .filter(({ length }) => length > 0)
      .map((ids) => ids.map(({ nodeId }) => nodeId)),
    caughtUp: connected.flatMap(({ id, matchIndex }) =>
      matchIndex >= index && !isReplaced(id.nodeId) ? id.nodeId : [],
    ),
  };
}
