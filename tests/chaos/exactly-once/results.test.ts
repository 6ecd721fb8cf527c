import { CHANGELOG, paymentsOf, REPARTITION, type Table, totalsOf } from './pipeline';
import { problemsIn } from './results';

const COUNT = 80;
const linesOf = (topic: string, table: Table): string[] =>
  [...table].map(([key, value], offset) => `record ${topic} 0 ${offset} ${key} ${value}`);
const exact = [
  ...linesOf('payments', paymentsOf(COUNT)),
  ...['balances', 'totals', CHANGELOG].flatMap((topic) => linesOf(topic, totalsOf(COUNT))),
  `record ${REPARTITION} 0 79 39 79`,
  'offset payments 0 80 payer',
  'offset payments 0 80 streams',
  `offset ${REPARTITION} 0 80 streams`,
].join('\n');

test('exact results have no problems', () => {
  expect(problemsIn(exact, COUNT)).toEqual([]);
});

test.each([
  ['payments: 1/1 is missing', 'record payments 0 1 1/1 1', ''],
  ['payments: 1/1=1 at offset 1', 'record payments 0 1 1/1 1', '$&\n$&'],
  ['balances: 1 falls from 0 to -1', 'record balances 0 1 1 42', 'record balances 0 0 1 -1\n$&'],
  ['totals: 1 is 43 instead of 42', 'totals 0 1 1 42', 'totals 0 1 1 43'],
  ['changelog: 1 is 1 instead of 42', 'changelog 0 1 1 42', 'changelog 0 1 1 1'],
  ['repartition: 39=-1 at offset 79', 'repartition 0 79 39 79', 'repartition 0 79 39 -1'],
  ['payer is at 0 instead of 80', '80 payer', '0 payer'],
  ['streams is at 79', '80 streams', '79 streams'],
])('reports "%s"', (problem, text, replacement) => {
  expect(problemsIn(exact.replace(text, replacement), COUNT)).toEqual([expect.stringContaining(problem)]);
});
