import { counted } from '../../../src/text/counted';

test('a noun is plural unless the count is 1', () => {
  expect([0, 1, 2].map((count) => counted(count, 'record'))).toEqual(['0 records', '1 record', '2 records']);
});
