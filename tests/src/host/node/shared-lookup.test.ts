import { sharedLookup } from '../../../../src/host/node/shared-lookup';

test('callers share a look-up while it is in progress, and its result is not cached', () => {
  const queries: ((address: string) => void)[] = [];
  const lookup = sharedLookup((_name, _options, done) => queries.push((address) => done(null, address)));
  const results: string[] = [];
  const resolve = (name: string) => lookup(name, {}, (_error, address) => results.push(`${name} ${address}`));
  for (const name of ['a', 'b', 'a']) resolve(name);
  expect(queries).toHaveLength(2);
  queries[0]!('10.0.0.1');
  resolve('a');
  queries[2]!('10.0.0.2');
  expect(results).toEqual(['a 10.0.0.1', 'a 10.0.0.1', 'a 10.0.0.2']);
});
