import { noteOn } from '../../../../src/client/cdc/table-notes';

test.each([
  ['postgresql', false, false, undefined],
  ['postgresql', false, true, 'skips'],
  ['mysql', false, true, 'skips MySQL'],
  ['mysql', false, false, 'MySQL'],
  ['mariadb', true, false, 'flattened MariaDB'],
  ['mongodb', false, true, 'collection'],
])(
  'the note for %s (flattened: %s, may lack a TRUNCATE: %s) says: %s',
  (connector, isFlattened, mayLackTruncate, words) => {
    const note = noteOn(connector, { isFlattened, mayLackTruncate });
    expect(note?.match(/skips|flattened|collection|M\w+/g)?.join(' ')).toBe(words);
  },
);
