/** What happens to a pipeline. Each step builds on those before it. */
import assert from 'node:assert/strict';
import { waitUntil } from '../../tests/support/wait';
import type { Copy } from './copy';
import { type Site, WAIT } from './site';
import { EVENT_TOPIC, type Source, type SqlSource, TABLE_TOPIC } from './sources';

export interface Pipeline<S extends Source = Source> {
  readonly site: Site;
  readonly source: S;
  readonly copy: Copy;
}

export type Steps<S extends Source = Source> = Readonly<
  Record<string, (pipeline: Pipeline<S>) => Promise<unknown>>
>;

const topicsOf = ({ connectors, topics }: Source): readonly string[] =>
  topics ?? Object.keys(connectors).map((name) => (name === 'shop' ? TABLE_TOPIC : EVENT_TOPIC));

const untilTopic = (site: Site, topic: string) =>
  waitUntil(topic, async () => (await site.shell(`pyralog topic describe ${topic}`)).code === 0, WAIT);

const untilPrinted = (site: Site, line: string, pattern: RegExp) =>
  waitUntil(`${pattern} from ${line}`, async () => pattern.test((await site.shell(line)).stdout), WAIT);

/** For a pipeline that has just delivered: anything that `explain` still reports would be a false alarm. */
const expectHealthy = async (site: Site) =>
  assert.match(await site.shellOk('pyralog explain --check'), /^No problems/);

async function writeAndCompare({ copy, source }: Pipeline): Promise<void> {
  await source.write();
  await copy.untilEquals(source);
}

export const BEFORE_RESTORE: Steps = {
  async "the manual's files start the pipeline"({ copy, site, source }) {
    await site.startBroker();
    await site.startWorker();
    for (const [name, settings] of Object.entries(source.connectors)) {
      await site.apply(name, settings);
      await untilTopic(site, `__debezium-heartbeat.${settings['topic.prefix']}`);
    }
    await source.write();
    for (const topic of topicsOf(source)) await untilTopic(site, topic);
    await copy.startConsumer(site.bootstrap, topicsOf(source));
    await copy.untilEquals(source);
    await site.shellOk('pyralog explain --check');
  },
  async 'the broker is killed'({ copy, site, source }) {
    await Promise.all([source.write(), site.killBroker()]);
    await source.write();
    await site.startBroker();
    await copy.untilEquals(source);
  },
  async 'the table changes after a backup'(pipeline) {
    await pipeline.site.shellOk('pyralog cluster backup backup');
    await writeAndCompare(pipeline);
    await pipeline.source.alter();
    await writeAndCompare(pipeline);
  },
};

/** Resolves with what the command has printed, once the worker runs again. */
async function restore({ copy, site, source }: Pipeline): Promise<string> {
  await Promise.all([copy.stopConsumer(), site.stopWorker()]);
  await site.killBroker();
  await source.write();
  const advice = await site.shellOk('mv data data.lost && pyralog cluster restore backup data');
  await site.startBroker();
  await site.startWorker();
  await copy.startConsumer(site.bootstrap, topicsOf(source));
  return advice;
}

export const REPLAY: Steps = {
  async 'after a restore, the connectors repeat the changes, as the command says'(pipeline) {
    const { site, source } = pipeline;
    const advice = await restore(pipeline);
    assert.match(advice, /It repeats the changes since the backup by itself/);
    assert.doesNotMatch(advice, /connector stop/);
    await writeAndCompare(pipeline);
    const { events, rows } = await source.content();
    const countOf = async (options: string) =>
      Number(await site.shellOk(`pyralog consume ${options} | wc -l`));
    assert.equal(await countOf(`${TABLE_TOPIC} --table`), rows.length);
    if (events.length > 0)
      assert.equal(await countOf(`${EVENT_TOPIC} -e --isolation read_committed`), events.length);
    await expectHealthy(site);
  },
};

export const SLOT_AHEAD: Steps = {
  async 'after a restore, the unsent events arrive with the setting that the command names'(pipeline) {
    const { site, source } = pipeline;
    const [, key, value] = /Take no snapshot.* Set (\S+)=(\w+)/.exec(await restore(pipeline))!;
    await site.apply('events', { ...source.connectors.events, [key!]: value! });
    await writeAndCompare(pipeline);
    await site.apply('events', source.connectors.events!);
    await writeAndCompare(pipeline);
    await expectHealthy(site);
  },
};

export const SLOT_AHEAD_WITH_TABLE: Steps<SqlSource> = {
  async 'after a restore, the printed steps repair the table, and neither lose nor repeat an event'(
    pipeline,
  ) {
    const { copy, site, source } = pipeline;
    const advice = await restore(pipeline);
    const printed = (verb: string) => new RegExp(`pyralog connector ${verb} .*`).exec(advice)![0];
    const [, key, value] = /Take no snapshot.* Set (\S+)=(\w+)/.exec(advice)!;
    const settings = { ...source.connectors.events, [key!]: value! };
    await site.apply('events', settings);
    await copy.stopConsumer();
    await site.shellOk(printed('stop'));
    await untilPrinted(site, 'pyralog connector list', /STOPPED +0/);
    await site.shellOk(`pyralog topic delete ${TABLE_TOPIC}`);
    await source.write();
    // A snapshot of the outbox would repeat this event.
    await source.run(`INSERT INTO orders VALUES (-1, 'kept');
      INSERT INTO outbox (id, aggregatetype, aggregateid, payload) VALUES ('kept', 'order', '0', '{"id": -1, "product": "kept"}')`);
    const own = [...advice.slice(advice.indexOf('3. Copy')).matchAll(/([\w.]+)=(\w+)/g)];
    site.save('rows.json', {
      ...settings,
      // So that the snapshot saves positions on its way.
      'max.batch.size': '20',
      ...Object.fromEntries(own.map((one) => [one[1], one[2]!.replace('TABLES', 'shop.stock')])),
    });
    await site.shellOk(printed('apply'));
    const unfinished = /a position, and no longer (\S+) in it/.exec(advice)![1];
    await untilPrinted(site, printed('describe'), new RegExp(`^Position (?!.*${unfinished})`, 'm'));
    await source.write();
    await site.shellOk(printed('delete'));
    const positions = await site.shellOk('pyralog consume connect-offsets -e --isolation read_committed');
    assert.ok(positions.includes(unfinished!), 'No position has shown that the snapshot was unfinished');
    copy.forgetRows();
    await copy.startConsumer(site.bootstrap, topicsOf(source));
    await writeAndCompare(pipeline);
    const events = await site.shellOk(`pyralog consume ${EVENT_TOPIC} -e --isolation read_committed`);
    const lines = events.trim().split('\n');
    assert.deepEqual(lines, [...new Set(lines)]);
    assert.equal((await source.run('SELECT slot_name FROM pg_replication_slots')).trim(), 'events');
    await expectHealthy(site);
  },
};

export const LARGE_ROW: Steps<SqlSource> = {
  async 'a restart fails on a row that is too large, although Connect reports that late'(pipeline) {
    const { site, source } = pipeline;
    await source.run(
      "ALTER TABLE stock ALTER note TYPE text; INSERT INTO stock VALUES (-1, 1, repeat('x', 1500000)); DELETE FROM stock WHERE id = -1",
    );
    await site.untilExplained(1, /RecordTooLargeException/);
    await assert.rejects(site.shellOk('pyralog connector restart events --wait'), /RecordTooLargeException/);
    await site.apply(
      'events',
      { ...source.connectors.events, 'producer.override.max.request.size': '3000000' },
      '',
    );
    await site.untilExplained(1, /max.message.bytes=\d/);
    await assert.rejects(site.shellOk('pyralog connector restart events --wait'), /RecordTooLargeException/);
    await site.shellOk(`pyralog topic alter ${TABLE_TOPIC} --set max.message.bytes=3000000`);
    assert.match(await site.shellOk('pyralog connector restart events --wait'), /has delivered/);
    await writeAndCompare(pipeline);
    await expectHealthy(site);
  },
};

export const SHARED_SERVER_ID: Steps = {
  async 'a shared server id is refused by apply, named, and repaired as explain says'(pipeline) {
    const { site, source } = pipeline;
    const { events, shop } = source.connectors;
    const shared = { ...shop, 'database.server.id': events!['database.server.id']! };
    await assert.rejects(site.apply('shop', shared, ''), /connector events has the same one/);
    await fetch(site.localized('http://localhost:8083/connectors/shop/config'), {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: site.localized(JSON.stringify(shared)),
    });
    await site.untilExplained(1, /same database.server.id as connector events/);
    await site.apply('shop', shop!);
    await site.shellOk('pyralog connector restart events --wait');
    await writeAndCompare(pipeline);
    await expectHealthy(site);
  },
};

export const REPAIRS: Steps<SqlSource> = {
  async 'a snapshot is refused for the outbox, and repeats the table'(pipeline) {
    await assert.rejects(pipeline.site.shellOk('pyralog connector snapshot events --yes'), /reads an outbox/);
    const readRows = `pyralog consume ${TABLE_TOPIC} -e --isolation read_committed | grep -q '"op":"r"'`;
    await pipeline.site.shellOk('pyralog connector snapshot shop --yes');
    await waitUntil('the snapshot', async () => (await pipeline.site.shell(readRows)).code === 0, WAIT);
    await writeAndCompare(pipeline);
  },
  async 'an outbox whose log was purged goes on with later events, as the manual says'(pipeline) {
    const { site, source } = pipeline;
    await site.shellOk('pyralog connector stop events');
    await untilPrinted(site, 'pyralog connector list', /STOPPED +0/);
    await source.run(
      "INSERT INTO outbox (id, aggregatetype, aggregateid, payload) VALUES ('lost', 'order', '0', '{}'); DELETE FROM outbox",
    );
    await source.run('FLUSH BINARY LOGS');
    // The server keeps a file while the other connector reads it.
    const isPurged = async () =>
      (await source.run("PURGE BINARY LOGS BEFORE '2100-01-01'; SHOW BINARY LOGS")).match(/binlog\./g)!
        .length === 1;
    await waitUntil('the purge', isPurged, WAIT);
    await assert.rejects(
      site.shellOk('pyralog connector resume events --wait'),
      /no longer available on the server/,
    );
    await site.untilExplained(1, /Neither a restart nor a snapshot brings them back/);
    assert.match(
      await site.shellOk('pyralog connector snapshot events --yes --accept-loss --wait'),
      /has delivered/,
    );
    await writeAndCompare(pipeline);
    await expectHealthy(site);
  },
  async 'the printed command repairs a history that would expire'({ site }) {
    await site.shellOk('pyralog topic alter shop-history --set retention.ms=604800000');
    const text = await site.untilExplained(1, /shop-history, has retention.ms=604800000/);
    await site.shellOk(/Fix: Run: (.*)/.exec(text)![1]!);
    await expectHealthy(site);
  },
  async 'a mistyped table is named'({ site, source }) {
    await site.apply(
      'shop',
      { ...source.connectors.shop, 'table.include.list': 'shop.stock,shop.ordres' },
      '',
    );
    await site.untilExplained(1, /has shop.ordres, but the connector has seen no such table/);
    await site.apply('shop', source.connectors.shop!);
  },
  async 'a deleted history is recovered as explain says, and is not taken for whole after the next DDL'(
    pipeline,
  ) {
    const { site, source } = pipeline;
    await site.shellOk('pyralog topic delete shop-history');
    await site.untilExplained(1, /shop-history, (does not exist|is empty)/);
    await assert.rejects(site.shellOk('pyralog connector restart shop --wait'), /history topic is missing/);
    const renamed = { ...source.connectors.shop, 'schema.history.internal.kafka.topic': 'shop-history-2' };
    await site.apply('shop', { ...renamed, 'snapshot.mode': 'recovery' });
    await site.apply('shop', renamed);
    await writeAndCompare(pipeline);
    await expectHealthy(site);
    await site.shellOk('pyralog topic delete shop-history-2');
    await source.run('CREATE TABLE other (id int PRIMARY KEY)');
    await site.untilExplained(1, /shop-history-2, does not begin with a snapshot/);
  },
  async 'a changed password is named'({ site, source }) {
    await source.run("ALTER USER debezium IDENTIFIED BY 'other'");
    const ids = await source.run("SELECT id FROM information_schema.processlist WHERE user = 'debezium'");
    await source.run(
      ids
        .match(/\d+/g)!
        .map((id) => `KILL ${id};`)
        .join(''),
    );
    await site.untilExplained(1, /Access denied for user 'debezium'/);
  },
};
