import { PageReader } from '../../../../src/partition/verify/page-reader';
import { startReplicas } from './replicas';

// A move can put an empty replica in its place between the request for entries and that for their records.
test('a replica that does not have an entry yet does not report that its records are gone', async () => {
  const { cluster, on } = await startReplicas();
  const reader = new PageReader(cluster.node(2).machine.host, () => on(2));
  const request = { key: on(2).log.key, fromIndex: 10, records: { fromOffset: 0, endOffset: 5 } };
  const page = await cluster.until(new Promise((resolve) => reader.read(request, resolve)));
  expect(page).toMatchObject({ failure: 'unavailable' });
});
