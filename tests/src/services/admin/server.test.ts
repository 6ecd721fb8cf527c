// The admin port over real HTTP.
import { request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { type AdminServer, startAdmin } from '../../../../src/services/admin/server';
import { lineLogger } from '../../../support/fixtures';

const optionsWith = (settings = {}) => ({
  config: defaultBrokerConfig(settings),
  logger: lineLogger(),
  tests: null,
});

let admin: AdminServer;
beforeEach(async () => {
  admin = await startAdmin({ host: '127.0.0.1', port: 0 }, () => [], optionsWith());
});
afterEach(() => admin.close());

function send(
  path: string,
  method = 'GET',
): Promise<{ status: number; type: string | undefined; body: string }> {
  return new Promise((resolve, reject) => {
    const request = httpRequest(
      { host: '127.0.0.1', port: admin.port, path, method, agent: false },
      (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () =>
          resolve({
            status: response.statusCode!,
            type: response.headers['content-type'],
            body: Buffer.concat(chunks).toString(),
          }),
        );
      },
    );
    request.on('error', reject);
    request.end();
  });
}

test('answers each path with status and content type', async () => {
  expect(await send('/livez')).toEqual({ status: 200, type: 'text/plain; charset=utf-8', body: 'live\n' });
  expect(await send('/readyz?verbose')).toMatchObject({ status: 503, body: 'starting\n' });
  expect(await send('/metrics')).toMatchObject({
    status: 200,
    type: 'text/plain; version=0.0.4; charset=utf-8',
    body: expect.stringContaining('\nnodejs_heap_size_used_bytes '),
  });
  expect(await send('/version')).toMatchObject({ type: 'application/json; charset=utf-8' });
  expect(await send('/x')).toMatchObject({ status: 404 });
  expect(await send('/livez', 'HEAD')).toMatchObject({ status: 200, body: '' });
  expect(await send('/livez', 'POST')).toMatchObject({ status: 405, body: '' });
});

test('a port in use is an error with the address', async () => {
  const { port } = admin;
  await expect(startAdmin({ host: '127.0.0.1', port }, () => [], optionsWith())).rejects.toMatchObject({
    code: 'EADDRINUSE',
    message: `Port in use: cannot listen on 127.0.0.1:${port} (admin)`,
  });
});

test('close also closes open connections', async () => {
  const socket = connect(admin.port, '127.0.0.1');
  const closed = new Promise((over) => socket.once('close', over));
  await new Promise<void>((sent) => socket.write('GET /livez HTTP/1.1\r\nhost: x\r\n\r\n', () => sent()));
  await new Promise((responded) => socket.once('data', responded));
  await admin.close();
  await closed;
});

test('a token is wanted where one is set', async () => {
  await admin.close();
  admin = await startAdmin(
    { host: '127.0.0.1', port: 0 },
    () => [],
    optionsWith({ 'admin.token': 'secret' }),
  );
  expect(await send('/livez')).toMatchObject({ status: 200 });
  expect(await send('/metrics')).toMatchObject({ status: 401, body: 'admin.token is missing or wrong\n' });
});
