import { noSeeds, readSeeds, readTopicSpecs, recordsOf, type Seeds } from '../../../../src/launch/seed/seeds';
import { JsonStream } from '../../../../src/text/json-stream';

function read(...lines: readonly string[]): Seeds {
  const seeds = noSeeds(5);
  const items = () => new JsonStream().add(Buffer.from(lines.join('\n')), true);
  readSeeds(seeds, { items, where: (line) => `a.jsonl:${line}` }, () => {});
  return seeds;
}

test('a setting keeps all its digits', () => {
  const { topics } = read('{"topic":2024,"configs":{"retention.ms":9223372036854775807,"segment.ms":6e4}}');
  expect(topics.get('2024')!.configs.flat()).toEqual([
    'retention.ms',
    '9223372036854775807',
    'segment.ms',
    '60000',
  ]);
});

test('a file has topics, records and offsets, between comments', () => {
  const seeds = read(
    '\ufeff# orders',
    '{"topic":"orders","partitions":3,"replicas":1,"configs":{"cleanup.policy":"compact","retention.ms":-1}}\r',
    '',
    '{"topic":"orders","key":"7","value":{"id":7},"headers":[{"name":"source","value":"shop"}]}',
    '{"topic":"orders","partition":2,"offset":9,"timestamp":1,"valueBase64":"/w=="}',
    '{"topic":"orders","key":"7","value":null}',
    '{"group":"shipping","topic":"orders","offset":2}',
  );
  const { offsets, topics } = seeds;
  const configs = [
    ['cleanup.policy', 'compact'],
    ['retention.ms', '-1'],
  ];
  expect([...topics.values()]).toEqual([
    { name: 'orders', partitions: 3, replicationFactor: 1, configs, where: 'a.jsonl:2' },
  ]);
  const common = {
    key: Buffer.from('7'),
    topic: 'orders',
    partition: null,
    offset: null,
    timestamp: 5,
    headers: [],
  };
  expect([...recordsOf(seeds)].map(([record]) => record)).toEqual([
    {
      ...common,
      value: Buffer.from('{"id":7}'),
      headers: [{ key: 'source', value: Buffer.from('shop') }],
      where: 'a.jsonl:4',
    },
    {
      ...common,
      key: null,
      partition: 2,
      offset: 9,
      timestamp: 1,
      value: Buffer.from([0xff]),
      where: 'a.jsonl:5',
    },
    { ...common, value: null, where: 'a.jsonl:6' },
  ]);
  expect(offsets).toEqual([
    { group: 'shipping', topic: 'orders', partition: 0, offset: 2, where: 'a.jsonl:7' },
  ]);
});

test('broken lines are named with file, line and field', () => {
  const lines = [
    '{"topic":"a"}',
    '[1]',
    'orders',
    '{"topic":""}',
    '{"partitions":1}',
    '{"topic":"b","partitions":0}',
    '{"topic":"b","partition_count":1}',
    '{"topic":"b","configs":{"cleanup.policy":["compact"]}}',
    '{"topic":"a","value":"1","partition":-1}',
    '{"group":"g","topic":"a"}',
    '{"topic":"a"}',
  ];
  const message = ((): string => {
    try {
      read(...lines);
      return '';
    } catch (error) {
      return (error as Error).message;
    }
  })();
  expect(message.split('\n')).toEqual([
    'a.jsonl:2: expected an object',
    'a.jsonl:3: invalid JSON: expected a value, not "orders"',
    'a.jsonl:4: topic: expected a name, not ""',
    'a.jsonl:5: topic: expected a name',
    'a.jsonl:6: partitions: expected a whole number of at least 1, not 0',
    'a.jsonl:7: partition_count: unknown field; expected topic, partitions, replicas, configs. A record needs "key" or "value", and an offset "group"',
    'a.jsonl:8: configs: cleanup.policy: expected a string, a number or a boolean',
    'a.jsonl:9: partition: expected a whole number of at least 0, not -1',
    'a.jsonl:10: offset: expected a whole number of at least 0',
    'a.jsonl:11: topic: a is already defined at a.jsonl:1',
  ]);
});

test('KAFKA_CREATE_TOPICS defines topics with partitions, replicas and cleanup policy', () => {
  const topicsIn = (text: string, separators = ','): readonly unknown[] => {
    const seeds = noSeeds(5);
    readTopicSpecs(seeds, 'KAFKA_CREATE_TOPICS', text, separators);
    return [...seeds.topics.values()].map(({ configs, name, partitions, replicationFactor }) => [
      name,
      partitions,
      replicationFactor,
      ...configs.flat(),
    ]);
  };
  expect(topicsIn('a:1:3,b:2:1:compact')).toEqual([
    ['a', 1, 3],
    ['b', 2, 1, 'cleanup.policy', 'compact'],
  ]);
  expect(topicsIn('hello, second:4 ,\n')).toEqual([
    ['hello', -1, -1],
    ['second', 4, -1],
  ]);
  // As a compose file writes a line end for a shell.
  for (const separator of ["$'\n'", "$'\\n'"]) {
    expect(topicsIn('one:1:1\nten:1:1\n', separator)).toEqual([
      ['one', 1, 1],
      ['ten', 1, 1],
    ]);
  }
  expect(() => topicsIn('a:one:1')).toThrow(
    'KAFKA_CREATE_TOPICS: a:one:1: partitions: expected a whole number of at least 1, not one',
  );
});

test('KAFKA_CREATE_TOPICS takes topic settings in each spelling that kafka-topics gets from a shell', () => {
  const configsIn = (text: string): unknown => {
    const seeds = noSeeds(5);
    readTopicSpecs(seeds, 'KAFKA_CREATE_TOPICS', `${text},b:1:1`, ',');
    expect([...seeds.topics.keys()]).toEqual(['a', 'b']);
    return Object.fromEntries(seeds.topics.get('a')!.configs);
  };
  const settings = { 'retention.ms': '-1', 'segment.ms': '5' };
  for (const head of ['a:3:1:compact', 'a:3:1:', 'a:3:1'])
    for (const option of [' --config=', ' --config ', '  --config  ', ' \\ --config='])
      for (const quote of ['', '"', "'"])
        expect(configsIn(`${head}${option}${quote}retention.ms=-1${quote}${option}segment.ms=5`)).toEqual(
          head.endsWith('compact') ? { ...settings, 'cleanup.policy': 'compact' } : settings,
        );
  for (const option of ['retention.ms', 'retention.ms=1 --force'])
    expect(() => configsIn(`a:1:1:delete --config ${option}`)).toThrow(
      `expected --config KEY=VALUE, not ${option}`,
    );
});

test('a mistyped record is not taken for a second definition of its topic', () => {
  expect(() => read('{"topic":"a"}', '{"topic":"a","valeu":1}')).toThrow('a.jsonl:2: valeu: unknown field');
});

test.each<[object, number]>([
  [{}, 0],
  [{ keyFraming: 'apicurio' }, 1],
  [{ valueFraming: 'apicurio' }, 1],
])('a JSON record with %j causes %d warnings that it was decoded', (fields, count) => {
  const line = JSON.stringify({ topic: 't', key: {}, value: {}, ...fields });
  const items = () => new JsonStream().add(Buffer.from(line), true);
  const warnings: string[] = [];
  readSeeds(noSeeds(5), { items, where: String }, (warning) => warnings.push(warning));
  expect(warnings).toEqual(Array(count).fill(expect.stringContaining('decoded with a schema')));
});
