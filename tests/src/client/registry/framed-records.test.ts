import { likelihoodOf } from '../../../../src/client/registry/framed-records';
import { readFrames } from '../../../../src/schema/framing';

test.each([
  [['eu.calls-key'], 'certain', 'certain'],
  [[':.team:eu.calls-key'], 'certain', 'certain'],
  [['calls-key'], 'possible', 'possible'],
  [['shop.CallKey'], 'possible', 'possible'],
  [['points-key'], 'none', 'possible'],
  [['eu.calls-value'], 'none', 'none'],
  [[], 'none', 'none'],
])(
  'a key of eight bytes whose id is under %j: %s, or %s if a schema is expected',
  (subjects, ...expected) => {
    const [found] = readFrames(Buffer.from('0000000001312d01', 'hex'), [], 'key');
    expect(
      [false, true].map((expectsSchema) =>
        likelihoodOf(found!, { topic: 'eu.calls', side: 'key', expectsSchema }, subjects),
      ),
    ).toEqual(expected);
  },
);
