import { activeVectorSet } from '../oracle/vectors';
import { runUnauthenticated, UNAUTHENTICATED_SIZE_BYTES_MAX } from './unauthenticated';

test('who has not logged in is served nothing else, takes little memory, and is closed when silent', async () => {
  const report = await runUnauthenticated(1, 5_000, activeVectorSet());
  expect(report.problems).toEqual([]);
  expect(report.answers).toBeGreaterThan(500);
  expect(report.sizeBytesPerConnectionMax).toBeLessThan(UNAUTHENTICATED_SIZE_BYTES_MAX);
}, 60_000);
