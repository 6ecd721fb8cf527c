import { readableRejection } from '../../../src/text/schema-messages';

test('each reason of a rejection gets a line, and the old schema is left out', () => {
  const details =
    "{errorType:'RULE', description:'a, b', additionalInfo:'at /'}, {oldSchemaVersion: 2}, {oldSchema: '{}'}";
  expect(readableRejection(`Incompatible, details: [${details}]`)).toBe(
    'Incompatible\n  RULE: a, b (at /)\n  Compared with version 2',
  );
  expect(readableRejection('Not found')).toBe('Not found');
});
