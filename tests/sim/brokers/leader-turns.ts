/** Each replica leads in turn, and must give the responses that the ledgers predict. */

import { coordinatorPartition } from '../../../protocol';
import { batchPositions, isControl, type PlainRecord, recordsOf } from '../../../protocol/batch';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../../../src/metadata/internal-topics';
import { METADATA_TOPIC_ID } from '../../../src/metadata/topic-names';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { check } from '../violation';
import { LostError } from './connection';
import { DuplicateProducer } from './duplicate-producer';
import { nameOf } from './ledger';
import type { SimulatedNode } from './node';
import { committedPosition, parseRegister } from './positions';
import { checkLastBatches, mayForgetProducers, producersOf } from './producer-states';
import { type Position, Reader } from './reader';
import type { Scene } from './scene';
import { within } from './within';

const TRANSFER_MS = 10;
const SAMPLES = 3;

interface LogRecord extends PlainRecord {
  readonly isMarker: boolean;
}

const recordsIn = (batches: Buffer): LogRecord[] =>
  [...batchPositions(batches)].flatMap((at) =>
    Array.from(recordsOf(batches, at), (record) => ({ ...record, isMarker: isControl(batches, at) })),
  );

export class LeaderTurns extends Reader {
  readonly #nodes: readonly SimulatedNode[];
  readonly #duplicates: DuplicateProducer;
  /** Where the ledgers allow several results, all leaders must give that of the first. */
  readonly #results = new Map<string, string>();

  constructor(scene: Scene, nodes: readonly SimulatedNode[]) {
    super(scene, 'examiner');
    this.#nodes = nodes;
    this.#duplicates = new DuplicateProducer(scene, `repeater-${scene.operations}`);
  }

  async run(): Promise<void> {
    const { topics } = this.scene.plan;
    for (const node of this.#nodes) {
      const turns = node
        .broker!.upkeep.replicas()
        .filter(({ topicId }) => topicId !== METADATA_TOPIC_ID)
        .filter(
          ({ topicName }) => topicName.startsWith('__') || topics.some(({ name }) => name === topicName),
        )
        .map(({ name }) => {
          let obstacle = 'no response';
          const turn = this.insist(() =>
            this.#turn(node, name).catch((error: Error) => {
              obstacle = error.message;
              throw error;
            }),
          );
          return within(
            this.scene,
            turn,
            () => `node ${node.plan.nodeId} serves ${name} as its leader: ${obstacle}`,
          );
        });
      await Promise.all(turns);
    }
  }

  /** @throws errors that `insist` retries */
  async #turn(node: SimulatedNode, name: string): Promise<void> {
    const { coverage, ledger } = this.scene;
    const { nodeId } = node.plan;
    const replicaOn = ({ broker }: SimulatedNode) =>
      broker?.upkeep.replicas().find((one) => one.name === name);
    if (node.broker === null) throw new LostError('the broker is down');
    const replica = replicaOn(node);
    // A drain has moved it away.
    if (replica === undefined) return;
    if (!replica.isReady) {
      for (const other of this.#nodes.map(replicaOn))
        if (other !== replica && other?.isLeader) other.transferLeadership(nodeId);
      await this.scene.pause(TRANSFER_MS);
    }
    if (!replica.isReady) throw new LostError('the transfer has not ended');
    const { index, leaderEpoch, topicId, topicName } = replica;
    const isRebuilt = coverage.rebuilt.has(`${name} on ${nodeId}`);
    if (topicName === CONSUMER_OFFSETS_TOPIC_NAME) await this.#checkGroups(index, nodeId);
    if (!topicName.startsWith('__')) {
      const at = {
        topicName,
        topicId,
        index,
        node: nodeId,
        ledger: ledger.partition(topicName, { topicId, index }),
      };
      const earlierCount = await this.#duplicates.repeat(
        at,
        nodeId,
        node.broker?.services.host.idFloors?.producerId,
      );
      if (isRebuilt && earlierCount > 0) coverage.occurred('a rebuilt replica detects a duplicate batch');
      await this.#checkLog(at, replica);
    }
    if (replica.leaderEpoch !== leaderEpoch) throw new LostError('the leader has changed');
    if (isRebuilt) coverage.occurred('a rebuilt replica leads');
  }

  async #checkGroups(index: number, nodeId: number): Promise<void> {
    const { leaders } = await this.steadyView(CONSUMER_OFFSETS_TOPIC_NAME);
    for (const register of this.scene.commits.keys()) {
      const { groupId, share } = parseRegister(register);
      if (coordinatorPartition(groupId, leaders.length) !== index) continue;
      const offset = await committedPosition(this, groupId, share, true);
      this.#checkSame(`the offset of ${register}`, String(offset), nodeId);
    }
  }

  async #checkLog(at: Position, replica: PartitionReplica): Promise<void> {
    const { random } = this;
    const where = `${at.ledger.name} on node ${at.node}`;
    const version = (): string => `${replica.log.rewriteCount} ${replica.startOffset} ${replica.endOffset}`;
    const before = version();
    const { batches, endOffset, startOffset } = await this.readWhole(at, replica.startOffset, 0, true);
    at.ledger.close(startOffset, endOffset);
    const records = batches.flatMap(recordsIn).filter(({ offset }) => offset >= startOffset);
    const lookUps: (readonly [timestamp: number, offset: number])[] = [];
    for (let count = 0; count < SAMPLES; count++) {
      const offset = random.between(startOffset, endOffset);
      const fetched = await this.fetch(at, offset, 0, count > 0, random.pick([1, 2_000, 50_000]));
      if (fetched === null) throw new LostError(`offset ${offset} is out of range`);
      if (fetched.nextOffset === offset && offset < endOffset)
        throw new LostError(`nothing follows ${offset}`);
      const timestamp = Math.max(0, (random.pick(records)?.timestamp ?? 0) + random.between(-1, 1));
      lookUps.push([timestamp, await this.listOffset(at, timestamp)]);
    }
    if (version() !== before) throw new LostError('the log has changed during the reads');
    if (replica.highWatermark === endOffset && replica.isReady) {
      const producers = producersOf(replica);
      checkLastBatches(where, producers, batches, startOffset);
      if (!mayForgetProducers(this.scene))
        this.#checkSame(
          `the state of the producers of ${at.ledger.name} at ${endOffset}`,
          JSON.stringify(producers),
          at.node,
        );
    }
    for (const [timestamp, offset] of lookUps) {
      const expected = records.find((record) => record.timestamp >= timestamp)?.offset ?? -1;
      check(
        offset === expected,
        () => `time: ${where}: ${timestamp} leads to offset ${offset}, not ${expected}`,
      );
    }
    const committed = records.filter(
      (record) =>
        !record.isMarker &&
        record.key !== null &&
        this.scene.transactions.of(nameOf(record))?.isShown !== false,
    );
    const table = [...new Map(committed.map((record) => [String(record.key), record]))];
    at.ledger.compaction.checkTable(
      where,
      new Map(table.map(([key, { offset }]) => [key, offset])),
      startOffset,
    );
    const rows = table.flatMap(([key, { offset, value }]) => (value === null ? [] : `${key}@${offset}`));
    this.#checkSame(
      `the table of ${at.ledger.name} from ${startOffset} to ${endOffset}`,
      rows.sort().join(),
      at.node,
    );
  }

  #checkSame(subject: string, result: string, nodeId: number): void {
    const first = this.#results.get(subject) ?? result;
    check(result === first, () => `any-leader: ${subject} is ${result} on node ${nodeId}, and was ${first}`);
    this.#results.set(subject, result);
  }
}
