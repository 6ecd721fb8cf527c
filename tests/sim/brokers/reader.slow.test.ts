import { AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse } from '../../../protocol';
import { SeededRandom } from '../random';
import { drawPlan, type Episode, NO_CLIENTS } from './plan';
import { Reader } from './reader';
import { runBrokers } from './run';
import { within } from './within';

const TOPIC = { name: 'orders', partitions: 1, replicas: 2, nodeIds: [1, 2], configs: {} };

/** Records which followers it has read, and pauses before the first one. */
class InterruptedReader extends Reader {
  readonly followerIds: number[] = [];
  interruption: (() => Promise<void>) | null = null;

  protected override async readWhole(...args: Parameters<Reader['readWhole']>) {
    const [{ mayLag, node }] = args;
    if (!mayLag) return super.readWhole(...args);
    await this.interruption?.();
    this.interruption = null;
    const bounds = await super.readWhole(...args);
    this.followerIds.push(node);
    return bounds;
  }
}

async function failureOf(episode: Episode): Promise<string | null> {
  const base = drawPlan(1, new SeededRandom(1), 3);
  const plan = { ...base, ...NO_CLIENTS, stormMs: 0, topics: [TOPIC], episodes: [episode] };
  return (await runBrokers({ seed: 1, plan })).failure;
}

test('a replica that moves during the audit is read on its new broker', async () => {
  const failure = await failureOf(async (scene, nodes) => {
    const reader = new InterruptedReader(scene, 'reader');
    reader.interruption = async () => {
      await reader.request(
        1,
        { request: AlterPartitionReassignmentsRequest, response: AlterPartitionReassignmentsResponse },
        {
          timeoutMs: 1_000,
          topics: [{ name: TOPIC.name, partitions: [{ partitionIndex: 0, replicas: [1, 3] }] }],
        },
      );
      const { upkeep } = nodes[1]!.broker!;
      while (upkeep.replicas().some(({ topicName }) => topicName === TOPIC.name)) await scene.pause(20);
    };
    await within(scene, reader.readAll(TOPIC.name), () => 'the topic is read');
    expect(reader.followerIds).toEqual([3]);
  });
  expect(failure).toBeNull();
}, 60_000);

test('an assigned replica that cannot be read fails the audit', async () => {
  const failure = await failureOf(async (scene, nodes) => {
    const reader = new InterruptedReader(scene, 'reader');
    reader.interruption = async () => nodes[1]!.kill();
    await within(scene, reader.readAll(TOPIC.name), () => 'the topic is read');
  });
  expect(failure).toMatch(/progress: .* the topic is read/);
}, 60_000);
