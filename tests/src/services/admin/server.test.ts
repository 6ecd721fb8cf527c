// The admin port over real HTTP.
import { createServer, request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { type AdminServer, sendPieces, startAdmin } from '../../../../src/services/admin/server';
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

// Each piece is above the stream's high-water mark, but the network takes it at once.
test('sends one piece per turn of the event loop, even to a fast reader', async () => {
  let turn = 0;
  let isOver = false;
  const count = (): void => {
    turn++;
    if (!isOver) setImmediate(count);
  };
  setImmediate(count);
  const turns: number[] = [];
  const pieces = function* (): Generator<string> {
    for (let piece = 0; piece < 30; piece++) {
      turns.push(turn);
      yield 'x'.repeat(40_000);
    }
  };
  const server = createServer((_request, response) => {
    void sendPieces(pieces(), response).then(() => response.end());
  });
  await new Promise<void>((bound) => server.listen(0, '127.0.0.1', () => bound()));
  const { port } = server.address() as { readonly port: number };
  const sizeBytes = await new Promise<number>((done) => {
    httpRequest({ host: '127.0.0.1', port, agent: false }, (response) => {
      let sum = 0;
      response.on('data', (chunk: Buffer) => {
        sum += chunk.length;
      });
      response.on('end', () => done(sum));
    }).end();
  });
  isOver = true;
  await new Promise((closed) => server.close(closed));
  expect([sizeBytes, new Set(turns).size]).toEqual([1_200_000, 30]);
});

test('stops making pieces when the reader disconnects', async () => {
  let made = 0;
  const endless = function* (): Generator<string> {
    for (;;) {
      made++;
      yield 'x'.repeat(40_000);
    }
  };
  const server = createServer((_request, response) => {
    over = sendPieces(endless(), response);
  });
  let over: Promise<void> | null = null;
  await new Promise<void>((bound) => server.listen(0, '127.0.0.1', () => bound()));
  const { port } = server.address() as { readonly port: number };
  const socket = connect(port, '127.0.0.1');
  socket.write('GET / HTTP/1.1\r\nhost: x\r\n\r\n');
  await new Promise((some) => socket.once('data', some));
  socket.destroy();
  await over;
  expect(made).toBeGreaterThan(0);
  await new Promise((closed) => server.close(closed));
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
