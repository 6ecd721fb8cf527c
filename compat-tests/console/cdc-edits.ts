/** Events that Debezium wrote are edited in the console, and must then equal what Debezium writes for the same values. */
import assert from 'node:assert/strict';
import { ConsoleClient } from '../../tests/support/console-client';
import { waitUntil } from '../../tests/support/wait';
import type { Tab } from './browser';
import { editorText, editRecord } from './write-cases';

export const MEASURES = `CREATE TABLE measures (id int PRIMARY KEY, price numeric(10, 2), ratio numeric, day date,
    alarm time(3), lap time(6), seen timestamp(3), logged timestamp(6), sent timestamptz);
  INSERT INTO measures VALUES
    (1, 1, 0.5, '2026-05-01', '07:00', '00:01:02.000003', '2026-05-01 12:00', '2026-05-01 12:00:00.000001', '2026-05-01 12:00Z'),
    (2, 2500, -1.28, '1815-12-10', '23:59:59.5', '24:00', '1969-12-31 23:59:59.999', '2400-02-29 01:02:03', '2026-05-02 12:00Z'),
    (3, -0.05, 128, 'infinity', NULL, NULL, '-infinity', 'infinity', NULL);`;

/** The second and the third row, as a user would type them over the first. */
const TYPED = [
  `{"id": 2, "price": 2500, "ratio": -1.28, "day": "1815-12-10", "alarm": "23:59:59.5", "lap": "24:00:00",
    "seen": "1969-12-31T23:59:59.999", "logged": "2400-02-29 01:02:03", "sent": "2026-05-02T12:00:00.000000Z"}`,
  `{"id": 3, "price": -0.05, "ratio": 128, "day": "infinity", "alarm": null, "lap": null,
    "seen": "-infinity", "logged": "infinity", "sent": null}`,
];
const AFTER = /(?<="after": )\{[^}]*\}/;

export async function checkEdits(tab: Tab, topic: string): Promise<void> {
  const client = new ConsoleClient(Number(new URL(tab.url).port));
  const offsets = async () =>
    (await client.call('records', { topic, order: 'oldest' })).records.map(({ offset }) => offset);
  await waitUntil(`the snapshot in ${topic}`, async () => (await offsets()).length === 3);
  const storedAt = async (offset: number) =>
    atob((await client.call('record', { topic, partition: 0, offset })).value!.base64!);
  const [first, ...others] = await offsets();
  for (const [at, offset] of others.entries()) {
    // Each event has its own position and times beside the row.
    await editRecord(tab, topic, offset);
    const envelope = await editorText(tab);
    await tab.click('Cancel');
    await editRecord(tab, topic, first!);
    assert.match(
      await editorText(tab),
      /"price": "?1\.00"?,\s+"ratio": 0\.5,\s+"day": "2026-05-01",\s+"alarm": "07:00:00/,
    );
    await tab.inspect(`debezium-edit-${topic}`);
    assert.match(envelope, AFTER);
    await tab.fill('Value', envelope.replace(AFTER, TYPED[at]!));
    await tab.click('Send');
    await tab.sees('.toast, dialog [role=alert]', 'Wrote offset');
    await tab.click('Dismiss');
    const written = (await offsets()).slice(3);
    assert.equal(written.length, at + 1);
    assert.equal(await storedAt(written[at]!), await storedAt(offset));
  }
}
