// The rule of these histories: no step deletes a record that would have stayed without it, unless the user was told.
import type { Argv } from 'yargs';
import { buildBatch } from '../../../../protocol/batch';
import { cloneCommand, runClone } from '../../../../src/cli/commands/clone';
import { importCommand, runImport } from '../../../../src/cli/commands/import-export';
import { mirrorCommand } from '../../../../src/cli/commands/mirror';
import { topicCommand } from '../../../../src/cli/commands/topic';
import { alterConfigs, describeConfigs, ResourceType } from '../../../../src/client/admin/configs';
import { createTopic } from '../../../../src/client/admin/topics';
import { sendBatch } from '../../../../src/client/produce/send-batch';
import { loadBrokerConfig } from '../../../../src/config/broker-config';
import { ConfigSource } from '../../../../src/config/config-entry';
import { SeededRandom } from '../../../sim/random';
import { runCommand } from '../../../support/admin-broker';
import { DAY_MS } from '../../../support/aged-records';
import { useSites } from '../../../support/backup-sites';
import { drawConfiguration } from '../../../support/retention-model';
import {
  kraftNode,
  partition,
  topicRecords,
  writeFiles,
} from '../../migration/kafka-dir/support/kafka-files';

const { path, run, start } = useSites();
type Site = Awaited<ReturnType<typeof start>>;
type Values = Readonly<Record<string, string>>;

interface Topic {
  /** The value of each record is its age in days. */
  readonly ages: readonly number[];
  /** What does not come from the broker's configuration. */
  readonly own: Values;
  readonly policy: string;
  readonly limits: readonly [ms: number, bytes: number];
}

interface Home {
  readonly site: Site;
  readonly directory: string;
  readonly config: Values;
}

interface Context extends Home {
  readonly random: SeededRandom;
  readonly before: ReadonlyMap<string, Topic>;
  /** An unused name. */
  readonly next: string;
}

type Step = (context: Context) => Promise<Home & { readonly isTold?: (topic: string) => boolean }>;

const OWN_SETTINGS: readonly Values[] = [
  {},
  {},
  {},
  { 'retention.ms': '-1' },
  { 'retention.ms': `${30 * DAY_MS}` },
  { 'cleanup.policy': 'compact' },
];
const SLIPS: readonly Values[] = [
  { 'log.retention.days': '1' },
  { 'log.retention.days': '30' },
  { 'log.retention.seconds': '3600' },
  { 'retention.ms': '-1' },
  { 'cleanup.policy': 'compact' },
  { 'cleanup.policy': 'delete' },
];

/** The older records share a key, so that compaction shows. */
function batchAged(days: number, baseOffset = 0): Buffer {
  const [key, value] = [Buffer.from(days > 7 ? 'old' : `${days}`), Buffer.from(`${days}`)];
  return buildBatch({
    baseOffset,
    leaderEpoch: 0,
    records: [{ timestamp: Date.now() - days * DAY_MS, key, value }],
  });
}

async function addTopic({ cluster }: Site, topic: string, own: Values, ages: readonly number[]) {
  await createTopic(
    cluster,
    { name: topic, partitions: 1, replicationFactor: 1, configs: Object.entries(own) },
    false,
  );
  for (const days of ages)
    expect((await sendBatch(cluster, { topic, partition: 0, records: batchAged(days) })).errorCode).toBe(0);
}

/** What is left after retention and compaction. */
async function settle({ broker, cluster, read }: Site, names: Iterable<string>): Promise<Map<string, Topic>> {
  await broker.test.applyRetention();
  const topics = new Map<string, Topic>();
  for (const name of names) {
    const [configs = []] = await describeConfigs(cluster, [{ type: ResourceType.topic, name }]);
    const value = (key: string): string => configs.find((one) => one.name === key)!.value!;
    const policy = value('cleanup.policy');
    if (policy.includes('compact')) await broker.test.compact(name);
    const own = configs.filter(
      (one) => one.source === ConfigSource.topic || one.synonyms[0]?.name.startsWith('kept.'),
    );
    const limit = (key: string): number =>
      policy.includes('delete') && value(key) !== '-1' ? Number(value(key)) : Infinity;
    topics.set(name, {
      ages: (await read(name)).map(Number),
      own: Object.fromEntries(own.map((one) => [one.name, one.value!])),
      policy,
      limits: [limit('retention.ms'), limit('retention.bytes')],
    });
  }
  return topics;
}

const declare = (command: Argv): Argv =>
  command
    .command('import <dir..>', '', importCommand, runImport)
    .command('clone <topic..>', '', cloneCommand, runClone as never)
    .command('mirror', '', mirrorCommand)
    .command('topic', '', topicCommand);
const pyralog = (line: string): Promise<string> => runCommand(declare, line.split(' '));

async function open(directory: string, config: Values, options = {}): Promise<Home> {
  return { directory, config, site: await start(directory, { config, ...options }) };
}

const leaveOut: Step = async ({ directory, site }) => {
  await site.stop();
  return open(directory, {});
};

const followAdvice: Step = async ({ config, directory, random, site }) => {
  const [slip, text] = Object.entries(random.pick(SLIPS))[0]!;
  const file = new Map(Object.entries({ ...config, [slip]: text }));
  const { errors, warnings } = loadBrokerConfig({ file, overrides: new Map() });
  const message = (errors ?? warnings).find((line) => line.includes(slip))!;
  const [, rivals = '', key, value = text] =
    /(?:Replace it(.*) with|did you mean) ([\w.]+)(?:=([^\s?]+))?/.exec(message)!;
  const rest = Object.entries(config).filter(([name]) => !rivals.includes(name));
  await site.stop();
  const home = await open(directory, { ...Object.fromEntries(rest), [key!]: value });
  return { ...home, isTold: () => /can shorten the retention|can begin compaction/.test(message) };
};

const importFromKafka: Step = async ({ before, config, next, random, site }) => {
  await site.stop();
  const logs = [...before].map(([name, { ages }]) =>
    partition(name, 0, { 0: [], ...Object.fromEntries(ages.map((days, at) => [at, [batchAged(days, at)]])) }),
  );
  const metadata = kraftNode([...before].flatMap(([name, { own }]) => topicRecords(name, own)));
  writeFiles(path(`kafka-${next}`), Object.assign(metadata, ...logs));
  const output = await pyralog(`import ${path(`kafka-${next}`)} --data-dir ${path(next)} --node-id 1`);
  expect(output).toContain('copy all log.retention.* and log.cleanup.policy lines');
  if (random.pick([true, false])) return open(next, config);
  // Without Kafka's policy, a topic's own retention begins to apply.
  return { ...(await open(next, {})), isTold: (topic) => 'retention.ms' in before.get(topic)!.own };
};

const restore: Step = async ({ config, next, site }) => {
  await addTopic(
    site,
    next,
    { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' },
    [90, 20, 5, 3, 0],
  );
  await run(`backup @backup-${next} -b ${site.address}`);
  await run(`restore @backup-${next} @${next}`);
  const home = await open(next, config);
  const left = [];
  for (const one of [site, home.site]) {
    const changes = [{ operation: 'set', key: 'retention.ms', value: `${4 * DAY_MS}` }] as const;
    await alterConfigs(one.cluster, { type: ResourceType.topic, name: next }, changes);
    left.push((await settle(one, [next])).get(next)!.ages);
  }
  expect(left).toEqual(Array(2).fill('log.roll.hours' in config ? [3, 0] : [5, 3, 0]));
  await site.stop();
  return home;
};

function drawTarget(random: SeededRandom): Values {
  const more = random.pick<Values>([{}, {}, { 'log.retention.bytes': '1' }, { 'log.roll.hours': '24' }]);
  return { ...drawConfiguration(random).settings, ...more };
}

const promote: Step = async ({ before, next, random, site }) => {
  const home = await open(next, drawTarget(random));
  const here = (line: string): Promise<string> => pyralog(`${line} -b ${home.site.address}`);
  await here(`mirror start old --source ${site.address}`);
  const commandsIn = (text: string) =>
    Array.from(text.matchAll(/pyralog (topic alter [^&\n]*[^&\s])/g), (one) => one[1]!);
  const announced = commandsIn(await here('mirror status old'));
  let output = await here('mirror promote old --quiet-ms 0');
  expect(commandsIn(output)).toEqual(announced);
  for (const command of announced) expect(await here(command)).not.toContain('exit');
  if (announced.length > 0) output = await here('mirror promote old --quiet-ms 0');
  expect(output).toContain('Mirror old is promoted');
  await here('mirror remove old');
  await site.stop();
  // Nor may a record go earlier in the future.
  for (const [name, { limits, policy }] of await settle(home.site, before.keys())) {
    const theirs = before.get(name)!;
    expect([name, policy, limits.map((limit, at) => limit >= theirs.limits[at]!)]).toEqual([
      name,
      theirs.policy,
      [true, true],
    ]);
  }
  return home;
};

const clone: Step = async ({ before, next, random, site }) => {
  expect(await pyralog(`clone * --to ${path(`clone-${next}`)} -b ${site.address}`)).not.toContain('exit');
  await site.stop();
  const { settings, written } = drawConfiguration(random);
  const home = await open(next, settings, { seed: path(`clone-${next}`) });
  // A policy that the user writes ends its hold.
  const isTold = (topic: string): boolean =>
    before.get(topic)!.policy === '' && written.policy?.includes('compact') === true;
  return { ...home, isTold };
};

const STEPS = { leaveOut, followAdvice, importFromKafka, restore, promote, clone };

test.each([1, 2, 3, 4, 5, 6])(
  'with seed %d, no step deletes a record unless the user was told',
  async (seed) => {
    const random = new SeededRandom(seed);
    let home = await open('first', drawTarget(random));
    const [names, steps] = [[] as string[], Object.entries(STEPS)];
    while (steps.length > 0) {
      const [name, step] = steps.splice(random.below(steps.length), 1)[0]!;
      names.push(`t${steps.length}`);
      await addTopic(
        home.site,
        names.at(-1)!,
        random.pick(OWN_SETTINGS),
        [90, 20, 3, 0].slice(random.pick([0, 0, 2])),
      );
      const before = await settle(home.site, names);
      const { isTold, ...next } = await step({ ...home, before, random, next: name });
      home = next;
      const lost = [...(await settle(home.site, names))].flatMap(([topic, { ages }]) =>
        isTold?.(topic)
          ? []
          : before
              .get(topic)!
              .ages.filter((days) => !ages.includes(days))
              .map((days) => `${topic}: ${days} days`),
      );
      expect([name, lost]).toEqual([name, []]);
    }
  },
  120_000,
);

test('a size cap that would delete copied records prevents even a forced promotion, until it is raised', async () => {
  const [source, target] = [
    await start('source'),
    await start('target', { config: { 'log.total.retention.bytes': 100 } }),
  ];
  await addTopic(source, 't', {}, [6, 3, 0]);
  const mirror = (line: string): Promise<string> => pyralog(`mirror ${line} -b ${target.address}`);
  await mirror(`start old --source ${source.address}`);
  // This also waits until all is copied.
  expect(await mirror('promote old --quiet-ms 0')).toContain('is not promoted');
  const [, name, key, value] = /not promoted.* --entity-name (\d+) --alter --add-config (\S+)=(\d+)/.exec(
    await mirror('promote old --force'),
  )!;
  await alterConfigs(target.cluster, { type: ResourceType.broker, name: name! }, [
    { operation: 'set', key: key!, value: value! },
  ]);
  expect(await mirror('promote old --force')).toContain('is promoted');
});
