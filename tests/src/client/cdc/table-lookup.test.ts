import { keyMatcher } from '../../../../src/client/cdc/table-lookup';

const matches = (query: string, key: string): boolean => keyMatcher(query)(Buffer.from(key));

test.each([
  ['ID:7', '{"id":7}', '{"id":70}'],
  ['id=7', '{"ID":7}', '{"n":7}'],
  ['1.5', '{"n":1.50}', '{"n":"1.50"}'],
  ['10.0', '{"n":10}', '{"n":1}'],
  ['9007199254740993', '{"n":9007199254740993}', '{"n":9007199254740992}'],
  ["O'Neil, D'Arcy", `{"a":"O'Neil","b":"D'Arcy"}`, `{"a":"O'Neil"}`],
  ['=7', '{"":7}', '{"id":7}'],
  [' id = 7 , eu ', '{"id":7,"r":"eu"}', '{"id":7,"r":"us"}'],
  ['"a', '{"n":"\\"a"}', '{"n":""}'],
  ['7', '{"n":"7"}', '{"n":""}'],
  ['infinity', '{"t":"infinity"}', '{"t":2146033979}'],
  [',', ',', 'a'],
  ['a:b', '"a:b"', 'b'],
  // These keys have no schema, while their rows have one.
  ['d=2024-02-29, n=1.50', '{"d":19782,"n":"AJY="}', '{"d":19783,"n":"AJY="}'],
  ['42', '{"n":"Kg=="}', '{"n":"Kw=="}'],
  ['100000', '{"n":"AYag"}', '{"n":"AYag!"}'],
  ['1970-01-02T00:00:01', '{"t":86401000000}', '{"t":86401000001}'],
  ['t=00:00:01', '{"t":1000}', '{"t":1}'],
])('%s finds the key %s, but not %s', (query, key, other) => {
  expect([matches(query, key), matches(query, other)]).toEqual([true, false]);
});

test('any text is found in the quotes of JSON or SQL, before or after another term', () => {
  const parts = ['', ...`a,=: '"\\é`];
  for (const text of parts.flatMap((first) => parts.map((second) => first + second)))
    for (const quoted of [JSON.stringify(text), `'${text.replaceAll("'", "''")}'`])
      for (const query of [`name=${quoted}, id=7`, `7,${quoted}`]) {
        const found = [text, `${text}x`].filter((name) => matches(query, JSON.stringify({ id: 7, name })));
        expect({ query, found }).toEqual({ query, found: [text] });
      }
});

test.each([
  [100, true],
  [101, false],
])('a query of %d terms is split: %s', (count, expected) => {
  expect(matches(Array(count).fill(7).join(), '{"id":7}')).toBe(expected);
});

const OID = '65a1f0c2e4b0a1b2c3d4e5f0';
const DOCUMENT_IDS = [
  [
    `{"$oid": "${OID}"}`,
    [OID, `id=${OID}`, `_id: ObjectId('${OID}')`, `{"$oid":"${OID}"}`, `{"_id":{"$oid":"${OID}"}}`],
  ],
  ['"ada"', ['ada', '_id="ada"']],
  ['7', ['7', '_id=7']],
  ['{"$numberLong": "9007199254740993"}', ['9007199254740993']],
  ['{"shop": "eu","n": 1}', ['shop=eu, n=1', '{"n":1,"shop":"eu"}']],
] as const;

test.each(DOCUMENT_IDS)('only the MongoDB document with the _id %s is found by %j', (wanted, queries) => {
  const ids = DOCUMENT_IDS.map(([id]) => id);
  for (const query of [...queries, JSON.stringify({ id: wanted })])
    expect([query, ids.filter((id) => keyMatcher(query)(Buffer.from(JSON.stringify({ id }))))]).toEqual([
      query,
      [wanted],
    ]);
});
