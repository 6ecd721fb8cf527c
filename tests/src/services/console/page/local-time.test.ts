import { withTimeZones } from '../../../../../src/services/console/page/core/local-time';
import { boundOf } from '../../../../../src/services/console/server/matcher';
import { parseQuery } from '../../../../../src/services/console/server/query';

const TODAY = '2026-05-02';

/** A test cannot change the time zone of its process. */
function inZone<T>(eastMinutes: number, run: () => T): T {
  const spy = jest.spyOn(Date.prototype, 'getTimezoneOffset').mockReturnValue(-eastMinutes);
  try {
    return run();
  } finally {
    spy.mockRestore();
  }
}

test.each([
  ['time>19:30', '2026-05-02T17:30Z'],
  ['time>7:30 pm', '2026-05-02T17:30Z'],
  ['time>19:30 UTC', '2026-05-02T19:30Z'],
  ['time>2026-05-01 19:30', '2026-05-01T17:30Z'],
  ['Time>2026-05-01T19:30', '2026-05-01T17:30Z'],
  ['TIME >= 2026-05-01 19:30:05.250', '2026-05-01T17:30:05.250Z'],
  ['time:2026-05-01 19:30:05.250', '2026-05-01T17:30:05.250Z'],
  ["-time<'1 May 2026 19:30'", '2026-05-01T17:30Z'],
  ['key:7 AND time<="@2026-05-01"', '2026-04-30T22:00Z'],
  ['time>2026-05-01 19:30 -07:00', '2026-05-02T02:30Z'],
])(
  '%s, typed two hours east of UTC, is %s for the broker and in any other zone on any day',
  (typed, expected) => {
    const { q } = inZone(120, () => withTimeZones({ q: `${typed} word` }, TODAY));
    for (const east of [-420, 0, 330]) {
      const terms = inZone(east, () => parseQuery(withTimeZones({ query: q }, '2030-01-01').query));
      expect([inZone(east, () => boundOf(terms.at(-2)!, 0)), terms.at(-1)!.text]).toEqual([
        Date.parse(expected),
        'word',
      ]);
    }
  },
);

test('a local time stays readable, and all else stays as it is', () => {
  const kept = {
    to: '@2026-05-01T12:00Z',
    topic: '@9:00',
    query: '"x time>9:00" time>-15m',
    position: '-10',
  };
  expect(
    inZone(-210, () => withTimeZones({ ...kept, at: '2026-05-01 12:00:00', from: '-1h' }, TODAY)),
  ).toEqual({
    ...kept,
    at: '@2026-05-01T12:00-03:30',
    from: '@-1h',
  });
});

test('an impossible time is an error', () => {
  expect(() => withTimeZones({ query: 'time>25:00' }, TODAY)).toThrow('25:00 is not a time of day');
});
