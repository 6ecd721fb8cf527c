/**
 * Golden transcripts of transactions. Each command prints the responses that arrived meanwhile, the requests to other
 * brokers (lines with `>`) and the records (lines with `+`). Every command lets 10 ms pass, so that writes finish.
 *
 *   broker KEY=VALUE…                        a new broker with these settings
 *   level N                                  of the feature transaction.version
 *   init ID [timeout=60000] [with=5/0]       `with`: what the client has so far
 *   add ID TOPIC-PARTITION… [with=5/0] [v2]  `v2`: asked by the leaders of the partitions
 *   verify ID TOPIC-PARTITION… [with=5/0]
 *   commit ID, abort ID [with=5/0] [v2]
 *   describe ID, list [states=Ongoing] [longer=1000]
 *   leader TOPIC-PARTITION 2|none|deleted
 *   answers BROKER NONE|ERROR|silent|lost    how a broker answers markers from now on
 *   epoch ID N                               the log knows this epoch of the id: what 32,000 restarts of a client do
 *   tick MS                                  time passes
 *   hours N                                  hours pass
 *   clock N                                  the wall clock is set by N hours
 *   restart process|power
 */
import { join } from 'node:path';
import { ErrorCode, errorName } from '../../../../protocol';
import type { TopicPartition } from '../../../../src/coordinator/transaction/types';
import { IdLedger } from '../../../../src/test-controls/id-ledger';
import { type Command, repeatTranscript, testTranscripts } from '../../../support/datadriven';
import { type PartitionHome, PartitionWorld } from '../../../support/partition-world';
import { FailoverHome } from '../failover-home';
import { TransactionWorld } from './transaction-world';

const HOUR_MS = 3_600_000;

class Transcript {
  readonly #newHome: () => PartitionHome;
  world: TransactionWorld;

  constructor(newHome: () => PartitionHome = () => new PartitionWorld()) {
    this.#newHome = newHome;
    this.world = new TransactionWorld({}, newHome());
  }

  run(command: Command): string {
    this.#run(command);
    this.world.settle();
    return [...this.world.takeLines(), ...this.world.newRecords()].join('\n');
  }

  #run(command: Command): void {
    const { name, options, words } = command;
    const { world } = this;
    const [first, second] = words;
    switch (name) {
      case 'broker':
        this.world = new TransactionWorld(Object.fromEntries(options), this.#newHome());
        return;
      case 'level':
        world.level = Number(first);
        return;
      case 'init':
        return this.#init(command);
      case 'add':
      case 'verify':
        return this.#add(command);
      case 'commit':
      case 'abort':
        return this.#end(command);
      case 'describe':
        return this.#describe(first!);
      case 'list':
        return this.#list(command);
      case 'epoch':
        world.knowEpoch(first!, Number(second));
        return;
      case 'leader':
        world.leaders.set(first!, second === 'deleted' ? null : second === 'none' ? -1 : Number(second));
        return;
      case 'answers':
        world.moods.set(Number(first), moodOf(second!));
        return;
      case 'tick':
        world.partitions.pass(Number(first));
        return;
      case 'hours':
        world.partitions.machine.brokerTime.advance(Number(first) * HOUR_MS);
        return;
      case 'clock':
        world.partitions.machine.brokerTime.set(Number(first) * HOUR_MS);
        return;
      case 'restart':
        world.restart(first as 'process' | 'power');
        return;
      default:
        throw new Error(`${command.where}: no command ${name}`);
    }
  }

  #producer({ options, words }: Command) {
    const [transactionalId] = words;
    const [producerId, producerEpoch] = (options.get('with') ?? '').split('/').map(Number);
    const known = this.world.producers.get(transactionalId!) ?? { producerId: -1, producerEpoch: -1 };
    return {
      transactionalId: transactionalId!,
      ...(options.has('with') ? { producerId: producerId!, producerEpoch: producerEpoch! } : known),
    };
  }

  #init(command: Command): void {
    const { transactionalId, ...present } = this.#producer(command);
    const timeoutMs = Number(command.options.get('timeout') ?? 60_000);
    const request = { transactionalId, timeoutMs, present: command.options.has('with') ? present : null };
    this.world.coordinator.initProducer(request, (response) =>
      this.world.told(transactionalId, 'init', response),
    );
  }

  #add(command: Command): void {
    const { world } = this;
    const producer = this.#producer(command);
    const partitions = command.words.filter((word) => /-\d+$/.test(word)).map(partitionOf);
    const request = { ...producer, partitions, transactionVersion: command.words.includes('v2') ? 2 : 0 };
    const told = (args: string): void => void world.lines.push(`${producer.transactionalId} ${args}`);
    if (command.name === 'add') {
      world.coordinator.addPartitions(request, (code) => told(`add: ${errorName(code)}`));
    } else {
      world.coordinator.verifyPartitions(request, (codes) =>
        told(`verify: ${codes.map((code) => errorName(code)).join(' ')}`),
      );
    }
  }

  #end(command: Command): void {
    const producer = this.#producer(command);
    const transactionVersion = command.words.includes('v2') ? 2 : 0;
    const request = { ...producer, isCommit: command.name === 'commit', transactionVersion };
    this.world.coordinator.end(request, (response) =>
      this.world.told(producer.transactionalId, command.name, response),
    );
  }

  #describe(transactionalId: string): void {
    this.world.coordinator.describe([transactionalId], ([one]) => {
      const { errorCode, producerEpoch, producerId, state, timeoutMs, topics } = one!;
      const topicPartitions = topics.flatMap(({ topic, partitions }) =>
        partitions.map((at) => `${topic}-${at}`),
      );
      const args = [state, `${producerId}/${producerEpoch}`, `${timeoutMs} ms`, ...topicPartitions].join(' ');
      this.world.lines.push(
        `${transactionalId} ${errorCode === ErrorCode.NONE ? args : errorName(errorCode)}`,
      );
    });
  }

  #list({ options }: Command): void {
    const states = options.get('states')?.split(',') ?? [];
    const durationMs = Number(options.get('longer') ?? -1);
    for (const { errorCode, transactions } of this.world.coordinator.list({
      states,
      producerIds: [],
      durationMs,
    })) {
      const listed = transactions.map(
        ({ transactionState: state, transactionalId }) => `${transactionalId} ${state}`,
      );
      this.world.lines.push([errorName(errorCode), ...listed].join(', '));
    }
  }
}

function moodOf(word: string): ErrorCode | 'silent' | 'lost' {
  if (word === 'silent' || word === 'lost') return word;
  return ErrorCode[word as keyof typeof ErrorCode];
}

function partitionOf(word: string): TopicPartition {
  const [, topic, partition] = /^(.+)-(\d+)$/.exec(word)!;
  return { topic: topic!, partition: Number(partition) };
}

testTranscripts(join(__dirname, 'testdata'), () => new Transcript());

// The next coordinator has only the log: a timeout that began anew with it would never end, given enough of them.
test.each([
  ['the broker restarts', () => new PartitionWorld()],
  ['another broker takes over', () => new FailoverHome()],
])('transactions and transactional ids expire at the same time if %s meanwhile', (_how, newHome) => {
  const transcript = new Transcript(newHome);
  repeatTranscript(join(__dirname, 'testdata', 'timeouts.txt'), (command) => {
    if (command.name === 'tick') transcript.world.restart('process');
    return transcript.run(command).replaceAll(/of coordinator \d+/g, 'of coordinator 1');
  });
});

test('under test controls, only the producers whose ids expire become survivors', () => {
  const issuedIds = new IdLedger(() => true);
  const home = new PartitionWorld();
  Object.assign(home.machine.host, { issuedIds });
  const world = new TransactionWorld({ 'transactional.id.expiration.ms': String(10 * HOUR_MS) }, home);
  const ids = ['idle', 'recent'];
  for (const transactionalId of ids) {
    world.coordinator.initProducer({ transactionalId, timeoutMs: 60_000, present: null }, () => {});
    world.settle();
    home.machine.brokerTime.advance(6 * HOUR_MS);
    world.settle();
  }
  expect(ids.filter((id) => issuedIds.survivor(id) !== undefined)).toEqual(['idle']);
});
