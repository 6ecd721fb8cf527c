/** What a consumer builds from the changes of the table and from the events. */
import assert from 'node:assert/strict';
import { type Consumer, Kafka, logLevel } from 'kafkajs';
import { waitUntil } from '../../tests/support/wait';
import { WAIT } from './site';
import { type Content, EVENT_TOPIC, rowText, type Source } from './sources';

export class Copy {
  readonly #rows = new Map<string, string>();
  /** By the header `id`, with which a consumer skips repeats. */
  readonly #events = new Map<string, string>();
  #consumer: Consumer | null = null;

  /** @param key  Identifies the row. @param after  A row, MongoDB's text of a document, or null after a deletion. */
  applyChange(key: string, after: object | string | null): void {
    if (after === null) this.#rows.delete(key);
    else this.#rows.set(key, rowText(Object.values(typeof after === 'string' ? JSON.parse(after) : after)));
  }

  forgetRows(): void {
    this.#rows.clear();
  }

  async startConsumer(bootstrap: string, topics: readonly string[]): Promise<void> {
    const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING, connectionTimeout: 20_000 });
    this.#consumer = kafka.consumer({ groupId: 'copy', allowAutoTopicCreation: false });
    await this.#consumer.subscribe({ topics: [...topics], fromBeginning: true });
    await this.#consumer.run({
      eachMessage: async ({ message: { headers, key, value }, topic }) => {
        const json = JSON.parse(String(value));
        if (topic === EVENT_TOPIC) this.#events.set(String(headers!.id), rowText([json.id, json.product]));
        else this.applyChange(String(key), json?.after ?? null);
      },
    });
  }

  async stopConsumer(): Promise<void> {
    await this.#consumer?.disconnect();
  }

  async untilEquals(source: Pick<Source, 'content'>): Promise<void> {
    const expected = await source.content();
    assert.ok(expected.rows.length + expected.events.length > 0, 'The database is empty');
    const isEqual = (): true => {
      const actual: Content = {
        rows: [...this.#rows.values()].sort(),
        events: [...this.#events.values()].sort(),
      };
      assert.deepEqual(actual, expected);
      return true;
    };
    await waitUntil("the database's rows and events", isEqual, { ...WAIT, intervalMs: 200 });
  }
}
