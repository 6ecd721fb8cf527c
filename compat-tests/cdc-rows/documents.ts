/** MongoDB's part of the matrix: a collection with several kinds of `_id`, and an outbox. */
import assert from 'node:assert/strict';
import type { SeededRandom } from '../../tests/sim/random';
import { ConsoleClient } from '../../tests/support/console-client';
import type { Row } from '../../tests/support/table-values';
import { run } from '../process';
import type { Report } from '../report';
import { CONVERTERS } from './pipelines';

const NAMES = ['Ada', 'Zoë 🦊 東京', 'two\nlines', 'say "hi"'];

/** Each `_id`, and what a user would type to find it. */
const IDS = [1, 2, 3, 4, 5].flatMap((n): [id: unknown, typed: string][] => [
  [{ $oid: `65a1f0c2e4b0a1b2c3d4e5f${n}` }, `65a1f0c2e4b0a1b2c3d4e5f${n}`],
  [`user-${n}`, `user-${n}`],
  [n, `_id=${n}`],
  [{ $numberLong: `900719925474099${n}` }, `900719925474099${n}`],
  [{ shop: 'eu', n }, `shop=eu, n=${n}`],
]);

export const documentPipelines = (registry: string) =>
  (['json', 'schemaless', 'avro'] as const).map((converter) => {
    const name = `mongodb_${converter}`;
    const settings = {
      ...CONVERTERS[converter](registry),
      'connector.class': 'io.debezium.connector.mongodb.MongoDbConnector',
      'topic.prefix': name,
      'database.include.list': 'test',
      'topic.creation.default.partitions': '3',
      'topic.creation.default.replication.factor': '1',
      transforms: 'outbox',
      'transforms.outbox.type': 'io.debezium.connector.mongodb.transforms.outbox.MongoEventRouter',
      'transforms.outbox.route.topic.replacement': `${name}.events`,
      'transforms.outbox.predicate': 'outbox',
      predicates: 'outbox',
      'predicates.outbox.type': 'org.apache.kafka.connect.transforms.predicates.TopicNameMatches',
      'predicates.outbox.pattern': '.*outbox',
    };
    return { name, settings };
  });

/** The commands before the snapshot, and those after it. */
export function documentWorkload(random: SeededRandom): { inserts: object[]; changes: object[] } {
  const person = () => ({
    name: random.pick(NAMES),
    balance: { $numberDecimal: `${random.below(1_000)}.50` },
    joined: { $date: random.between(1e12, 2e12) },
    address: { city: random.pick(['Oslo', 'Lima']) },
  });
  const changes = Array.from({ length: 80 }, () => {
    const q = { _id: random.pick(IDS)[0] };
    const update = (u: object, upsert = false) => ({ update: 'people', updates: [{ q, u, upsert }] });
    return random.pick([
      update(person(), true),
      update({ $set: { 'address.city': 'Pune' } }),
      update({ $push: { tags: random.pick(NAMES) } }),
      update({ $unset: { joined: '' } }),
      { delete: 'people', deletes: [{ q, limit: 1 }] },
    ]);
  });
  const events = NAMES.map((name, at) => ({
    aggregatetype: 'order',
    aggregateid: `order-${at}`,
    type: 'OrderPlaced',
    payload: { customer: { name }, total: 10 * at },
  }));
  return {
    inserts: [{ insert: 'people', documents: IDS.map(([_id]) => ({ _id, ...person() })) }],
    changes: [...changes, { insert: 'outbox', documents: events }],
  };
}

export async function compareDocuments(
  pipeline: string,
  people: readonly Row[],
  adminPort: number,
  report: Report,
): Promise<void> {
  const [api, topic, outbox] = [
    new ConsoleClient(adminPort),
    `${pipeline}.test.people`,
    `${pipeline}.events`,
  ];
  const pageOf = async (name: string, key: string) =>
    (await api.stream('rows', { topic: name, key })).at(-1)!.page!;
  const count = async (name: string, query: string) =>
    (await api.stream('search', { topics: [name], query })).flatMap(({ records }) => records).length;
  await report.case(topic, async () => {
    const { command } = await pageOf(topic, '');
    const { stderr, stdout } = await run('sh', ['-c', command.replace(/^pyralog/, 'node dist/pyralog.js')]);
    assert.match(stderr, /^Note: .*collection.*\n$/);
    assert.deepEqual(
      new Set(
        stdout
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line)),
      ),
      new Set(people),
    );
  });
  await report.case(`${topic}: look-up and search`, async () => {
    for (const [id, typed] of IDS) {
      const expected = people
        .map(({ _id }) => JSON.stringify(_id))
        .filter((json) => json === JSON.stringify(id));
      assert.deepEqual(
        (await pageOf(topic, typed)).rows.map(({ values }) => JSON.stringify(JSON.parse(values[0]!))),
        expected,
      );
    }
    assert.equal(await count(topic, 'value.op:r value.after.balance>0'), IDS.length);
    for (const [, typed] of IDS.slice(0, 2))
      assert.equal(await count(topic, `value.op:r key.id:${typed} value.after._id:${typed}`), 1);
  });
  await report.case(outbox, async () => {
    for (const name of NAMES)
      assert.equal(await count(outbox, `value.customer.name:${JSON.stringify(name)}`), 1, name);
    assert.equal(await count(outbox, 'value.total>10'), 2);
    assert.equal((await pageOf(outbox, 'order-1')).rows.length, 1);
  });
}
