import { openHealthPort } from '../../../../../src/services/standalone/common/health-port';
import { freePort } from '../../../../support/ports';

test.each([
  [false, [200, 503, 503, 404]],
  [true, [200, 200, 200, 404]],
])('the probes of a service that is ready (%s) have the statuses %j', async (isReady, expected) => {
  const port = await freePort();
  const close = await openHealthPort({ host: '127.0.0.1', port }, () => isReady);
  const statuses = ['livez', 'readyz', 'healthz', 'other'].map(
    async (path) => (await fetch(`http://127.0.0.1:${port}/${path}`)).status,
  );
  expect(await Promise.all(statuses).finally(close)).toEqual(expected);
});
