import { readFileSync } from 'node:fs';
import { brokerKeyTexts } from '../../../src/config/broker-key-texts';
import { brokerKeyRows } from '../../../src/config/broker-keys';
import { servedKeys, withoutEffectHere } from '../../../src/config/served-keys';
import { topicKeys } from '../../../src/config/topic-keys';
import { listFiles } from '../../tidy/source';

/** Files that name keys without acting on them. */
const tables =
  /(own-keys|served-keys|(?<!dynamic-)broker-keys|broker-key-texts|topic-keys|group-config|broker-synonyms|listener-keys|broker-description|security-settings|unapplied-settings)\.ts$/;
/** Named in src/, but without effect. */
const onlyNamed = [
  // Read by kafka-storage, and by tools for their own connection.
  'metadata.log.dir',
  'sasl.jaas.config',
  'unclean.leader.election.enable',
  // Only its alteration is checked.
  'num.network.threads',
  // Also a setting of the registry and the proxy when they run alone.
  'ssl.protocol',
];

/** A setting of one group type, or of all types in the code that they share. */
const groupSetting = /(?:'(consumer|share|streams)|`\$\{group\.type\})(\.[a-z0-9.]+)['`]/g;

// The start of a broker reports the settings that have no effect, so the list must match the code.
test('the list of served keys has those that the source reads', () => {
  const known = new Set<string>(brokerKeyRows.map(([name]) => name));
  const read = new Set<string>();
  const add = (name: string): void => {
    if (known.has(name) && !onlyNamed.includes(name)) read.add(name);
  };
  for (const path of listFiles(['src'], ['.ts'])) {
    if (tables.test(path)) continue;
    const text = readFileSync(path, 'utf8');
    for (const [, name] of text.matchAll(/'([a-z][a-z0-9.]+)'/g)) add(name!);
    // The broker has the default and the bounds of what a group may set for itself.
    for (const [, type, name] of text.matchAll(groupSetting)) {
      for (const kind of type === undefined ? ['consumer', 'share', 'streams'] : [type]) {
        add(`group.${kind}${name}`);
        for (const bound of ['min', 'max']) add(`group.${kind}.${bound}${name!.replace('.num.', '.')}`);
      }
    }
  }
  const ofTopics = readFileSync('src/config/topic-config.ts', 'utf8');
  const read1 = new Set(
    [...ofTopics.matchAll(/(?:text|integer|timestampLimit)\('([a-z.]+)'\)/g)].map(([, name]) => name!),
  );
  for (const { name, synonym, fallbacks } of topicKeys.filter((key) => read1.has(key.name))) {
    for (const key of [synonym ?? name, ...fallbacks.map(([fallback]) => fallback)]) add(key);
  }
  expect([...servedKeys].sort()).toEqual([...read].sort());
});

test('finds keys of Kafka without effect, and leaves out the others', () => {
  expect(withoutEffectHere(['num.io.threads', 'num.partitions', 'made.up'])).toEqual(['num.io.threads']);
});

test.each([
  { key: 'replica.lag.time.max.ms', hasEffect: true },
  { key: 'request.timeout.ms', hasEffect: true },
  { key: 'cluster.balance', hasEffect: true },
  { key: 'leader.replication.throttled.rate', hasEffect: true },
  { key: 'num.io.threads', hasEffect: false },
  { key: 'controller.quorum.fetch.timeout.ms', hasEffect: false },
  { key: 'replica.alter.log.dirs.io.max.bytes.per.second', hasEffect: false },
])('the documentation of $key says whether it has an effect ($hasEffect)', ({ key, hasEffect }) => {
  expect(brokerKeyTexts().get(key)!.includes('without effect')).toBe(!hasEffect);
});
