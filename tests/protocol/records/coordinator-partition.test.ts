import { coordinatorPartition } from '../../../protocol';
import { testOracle, type VectorSet } from '../../oracle/vectors';
import { rawLines } from '../support/oracle';

function checkAll(set: VectorSet): void {
  const lines = rawLines(set, 'coordinator-partition.jsonl').map(
    (text) => JSON.parse(text) as { id: string; of50: number; of1: number; of3: number; of16: number },
  );
  expect(lines.length).toBeGreaterThan(80);
  const ours = lines.map(({ id }) => [50, 1, 3, 16].map((count) => coordinatorPartition(id, count)));
  expect(ours).toEqual(lines.map(({ of50, of1, of3, of16 }) => [of50, of1, of3, of16]));
}

test('coordinator partitions agree with a sample of those that Kafka computes', () => {
  checkAll('sample');
});

testOracle('oracle', () => {
  checkAll('oracle');
});

// Java's hash of this string is -2^31, whose absolute value is not an int32.
test('the hash without an absolute value counts as 0', () => {
  expect(coordinatorPartition('polygenelubricants', 50)).toBe(0);
});
