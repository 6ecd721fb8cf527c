// A cluster that begins with one broker, and what its topics have when two more have joined.
import { topicCommand } from '../../../../src/cli/commands/topic';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';
import { freePorts } from '../../../support/ports';
import { waitUntil } from '../../../support/wait';

const brokers: Broker[] = [];
afterAll(() => Promise.all(brokers.map((broker) => broker.stop())));

test('seeded topics grow to the factor of their seed, and topic alter can confirm a factor of 1', async () => {
  const ports = await freePorts(3);
  const config = (at: number) => ({
    'node.id': String(at + 1),
    listeners: `PLAINTEXT://127.0.0.1:${ports[at]}`,
    'controller.quorum.voters': `1@127.0.0.1:${ports[0]}`,
    'replication.factor.clamp': 'false',
  });
  const topic = (line: string) =>
    runCommand(topicCommand, [...line.split(' '), '-b', `127.0.0.1:${ports[0]}`]);
  const seed = [
    { topic: 'confirmed', partitions: 1 },
    { topic: 'default', partitions: 1 },
    { topic: 'pair', replicas: 2 },
  ];
  brokers.push(await Broker.start({ config: config(0), seed }));
  expect(await topic('alter confirmed -r 1')).toBe('confirmed altered\n');
  for (const at of [1, 2]) brokers.push(await Broker.start({ config: config(at) }));
  await waitUntil('the topics to grow', async () => /^default +1 +3\npair +1 +2$/m.test(await topic('list')));
  expect(await topic('list')).toMatch(/^confirmed +1 +1$/m);
});
