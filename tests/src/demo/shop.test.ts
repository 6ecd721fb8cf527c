import { changeEventOf } from '../../../src/client/cdc/change-event';
import { parseOrNull } from '../../../src/client/cdc/json-fields';
import { stockChange } from '../../../src/demo/shop';

test('each stock event begins with the row that the previous event of its key has left', () => {
  const rows = new Map<string, unknown>();
  for (let index = 0; index < 600; index++) {
    const { key, value } = stockChange(index, 1_000);
    const event = changeEventOf(parseOrNull(value!))!;
    const before = rows.get(String(key)) ?? null;
    const operation = before === null ? 'create' : 'update';
    expect(event).toMatchObject({ table: 'public.stock', committedAtMs: 1_000, operation, before });
    expect(event.after).not.toEqual(before);
    expect(Number(event.after!.get('available'))).toBeGreaterThan(0);
    rows.set(String(key), event.after);
  }
  expect(rows.size).toBe(5);
});
