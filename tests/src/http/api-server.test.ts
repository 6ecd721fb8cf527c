// The server of the public APIs over real HTTP, and the pure parts that APIs use with it.

import { once } from 'node:events';
import { createServer, get as httpGet } from 'node:http';
import { connect, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { fixedShare } from '../../../src/base/descriptor-ledger';
import { loadSocketOptions } from '../../../src/host/node/kernel-buffers';
import type { Api, ApiRequest, ApiResponse } from '../../../src/http/api';
import { type ApiLimits, type ApiServer, startApiServer } from '../../../src/http/api-server';
import { mediaTypeOf, negotiate } from '../../../src/http/media-types';
import { HttpMemory } from '../../../src/http/memory';
import { splitTarget } from '../../../src/http/route-table';
import { waitUntil } from '../../support/wait';

test.each([
  [undefined, 'a/x'],
  ['*/*', 'a/x'],
  ['A/Y; charset=utf-8', 'a/y'],
  ['*/*, b/z', 'b/z'],
  ['a/x;q=0.5, a/y;q=0.9, b/z;q=0.1', 'a/y'],
  ['a/*, a/x;q=0', 'a/y'],
  ['text/html, *; q=.2', 'a/x'],
  ['text/html', null],
  ['*/*;q=0', null],
])('Accept %s selects %s', (accept, expected) => {
  expect(negotiate(accept, ['a/x', 'a/y', 'b/z'])).toBe(expected);
});

test('a media type loses its parameters and its case', () => {
  expect([' A/B ; charset=UTF-8', '', undefined].map(mediaTypeOf)).toEqual(['a/b', null, null]);
});

test.each([
  ['/', '/', ''],
  ['//', '/', ''],
  ['//a/?b=/?', '/a', 'b=/?'],
  ['/a//b', '/a//b', ''],
])('the target %s has the path %s', (target, path, query) => {
  expect(splitTarget(target)).toEqual({ path, query });
});

describe('the server', () => {
  let server: ApiServer;
  let sockets: Socket[];
  let serverSockets: { closed: boolean; socket: Socket }[];
  let memory: HttpMemory;
  let errors: string[];
  const text = (status: number, body: string): ApiResponse => ({ status, headers: {}, body: [body] });

  const findCached: NonNullable<Api<null>['findCached']> = (target) =>
    target === '/cached' || target === '/last'
      ? { headers: ['content-length', '3'], bytes: target === '/last' ? 'end' : 'hit' }
      : undefined;

  async function start(
    handle: Api<null>['handle'],
    limits: Partial<ApiLimits> = {},
    bytesMax = 2 ** 27,
    connectionsMax = Number.POSITIVE_INFINITY,
  ): Promise<void> {
    memory = new HttpMemory(() => bytesMax);
    sockets = [];
    serverSockets = [];
    errors = [];
    server = await startApiServer<null>({
      name: 'test',
      at: { host: '127.0.0.1', port: 0 },
      api: { handle, findCached, errorResponse: ({ message, status }) => text(status, message) },
      logger: { error: (_fields: unknown, message?: string) => void errors.push(message!) },
      createServer: (listener) =>
        createServer((request, response) => listener(request, response, null)).on('connection', (socket) => {
          const state = { closed: false, socket };
          serverSockets.push(state);
          socket.once('close', () => Object.assign(state, { closed: true }));
        }),
      limits,
      descriptors: fixedShare(connectionsMax),
      memory: () => memory,
      principalOf: (_client, { url }) => (url === '/probe' ? null : url === '/bob' ? 'bob' : 'alice'),
    });
  }
  afterEach(async () => {
    for (const socket of sockets) socket.destroy();
    await server.close();
  });

  function send(request: string): Socket {
    const socket = connect(server.port, '127.0.0.1').on('error', () => {});
    sockets.push(socket);
    socket.write(request);
    return socket;
  }
  const receive = (socket: Socket, end: string): Promise<string> =>
    new Promise((resolve) => {
      let received = '';
      socket.on('data', (chunk) => {
        received += chunk;
        if (received.includes(end)) resolve(received);
      });
    });
  const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: x\r\n\r\n`;
  const post = (header: string, body = ''): string =>
    `POST / HTTP/1.1\r\nhost: x\r\n${header}\r\n\r\n${body}`;

  const getWith = (path: string, header: string): string => get(path).replace('\r\n', `\r\n${header}\r\n`);
  const reset = (socket: Socket): void => void socket.resetAndDestroy();

  test.each<[string, string, (socket: Socket) => unknown, string]>([
    ['is closed', get('/'), (socket) => socket.end(), 'arrived'],
    ['is reset', get('/'), reset, 'arrived lost'],
    ['is reset during the body', get('/endless'), reset, 'lost'],
    ['is closed by both sides', getWith('/', 'connection: close'), (socket) => socket.end(), 'arrived'],
    ['is reset by a proxy', 'GET / HTTP/1.1\r\nhost: x\r\nvia: 1.1 x\r\n\r\n', reset, 'arrived'],
    [
      'is reset after another request',
      get('/'),
      async (socket) => {
        socket.write(get('/last'));
        await receive(socket, 'end');
        reset(socket);
      },
      'arrived',
    ],
  ])('reports the delivery of a response whose connection %s', async (_title, request, end, expected) => {
    const deliveries: string[] = [];
    await start((exchange) => {
      exchange.watchDelivery((delivery) => deliveries.push(delivery));
      const body = exchange.target === '/' ? ['body'] : Array(2 ** 20).fill('body'.repeat(4_096));
      return { status: 200, headers: {}, body };
    });
    const socket = send(request);
    await receive(socket, 'body');
    if (expected !== 'lost') await waitUntil('the response has arrived', () => deliveries.length > 0);
    await end(socket);
    await waitUntil('the end of the connection', () => serverSockets.every(({ closed }) => closed));
    expect(deliveries.join(' ')).toBe(expected);
  });

  // The response fits into the server's buffer, and not into the client's, so some of it is on its way, as on a slow link.
  (process.platform === 'linux' ? test : test.skip).each([
    ['connection: keep-alive', false, 'lost'],
    ['connection: close', false, 'lost'],
    ['via: 1.1 x', false, 'lost'],
    ['connection: keep-alive', true, 'arrived'],
    ['connection: close', true, 'arrived'],
    ['via: 1.1 x', true, 'arrived'],
  ])(
    'with %s, a client that closes without a reset and has read all (%s) gets "%s"',
    async (header, reads, expected) => {
      const deliveries: string[] = [];
      let isWritten = false;
      await start((exchange) => {
        exchange.watchDelivery((delivery) => deliveries.push(delivery));
        exchange.signal.addEventListener('abort', () => (isWritten = true));
        return text(200, `${'x'.repeat(600_000)}end`);
      });
      const socket = send(getWith('/', header));
      await (reads ? receive(socket, 'end') : waitUntil('the response is written', () => isWritten));
      socket.end();
      await waitUntil('the end of the connection', () => serverSockets.every(({ closed }) => closed));
      expect(deliveries.join(' ')).toBe(expected);
    },
  );

  (process.platform === 'linux' ? describe : describe.skip)('a response that is still on its way', () => {
    let events: string[];
    async function requestLarge(header: string, limits: Partial<ApiLimits> = {}): Promise<Socket> {
      events = [];
      let first: ApiRequest | undefined;
      await start((exchange) => {
        first ??= exchange;
        if (exchange.target === '/next') events.push('next');
        else if (exchange.target === '/') exchange.watchDelivery((delivery) => events.push(delivery));
        return text(200, exchange.target === '/' ? `${'x'.repeat(600_000)}end` : 'end');
      }, limits);
      const socket = send(getWith('/', header));
      await waitUntil('the response is written', () => first?.signal.aborted === true);
      return socket;
    }

    test.each<[string, (socket: Socket) => unknown]>([
      ['closed', (socket) => once(socket.end(), 'finish')],
      ['reset', reset],
    ])('is lost before the next request of a client that has %s its connection', async (_, end) => {
      const first = await requestLarge('connection: keep-alive');
      const second = send(get('/other'));
      await receive(second, 'end');
      await end(first);
      second.write(get('/next'));
      await waitUntil('the next request', () => events.includes('next'));
      expect(events).toEqual(['lost', 'next']);
    });

    test('arrives only when the client takes it, although its connection stays silent', async () => {
      const first = await requestLarge('connection: keep-alive');
      await receive(send(get('/next')), 'end');
      await receive(first, 'end');
      await waitUntil('the response has arrived', () => events.length > 1);
      expect(events).toEqual(['next', 'arrived']);
    });

    test('is overdue if its last bytes remain unacknowledged', async () => {
      events = [];
      await start((exchange) => {
        exchange.watchDelivery((delivery) => events.push(delivery));
        async function* fillWindow(): AsyncGenerator<string> {
          while (loadSocketOptions()!.unacknowledgedBytes(serverSockets[0]!.socket) < 20_000) {
            yield 'x'.repeat(10_000);
            await delay(5);
          }
          // What only waits for a delayed acknowledgement is gone after this time.
          await delay(60);
          if (loadSocketOptions()!.unacknowledgedBytes(serverSockets[0]!.socket) < 10_000)
            yield* fillWindow();
          else yield 'end';
        }
        return { status: 200, headers: {}, body: fillWindow() };
      });
      const socket = send(get('/'));
      await waitUntil('the response is overdue', () => events.includes('overdue'));
      await receive(socket, 'end');
      await waitUntil('the response has arrived', () => events.length === 3);
      expect(events).toEqual(['arrived', 'overdue', 'arrived']);
    });

    test.each<[string, string, (socket: Socket) => void]>([
      ['a proxy resets its connection', 'via: 1.1 x', reset],
      [
        'the server closes its connection',
        'connection: keep-alive',
        () => serverSockets[0]!.socket.destroy(),
      ],
    ])('is lost if %s before it has arrived', async (_title, header, end) => {
      end(await requestLarge(header));
      await waitUntil('the outcome', () => events.length > 0);
      expect(events).toEqual(['lost']);
    });

    test('arrives if a proxy resets its connection as soon as it has the last byte', async () => {
      const socket = await requestLarge('via: 1.1 x');
      await receive(socket, 'end');
      reset(socket);
      await waitUntil('the end of the connection', () => serverSockets.every(({ closed }) => closed));
      expect(events).toEqual(['arrived']);
    });

    test('is lost if its connection times out', async () => {
      await requestLarge('connection: close', { idleTimeoutMs: 300 });
      await waitUntil('the end of the connection', () => serverSockets.every(({ closed }) => closed));
      expect(events).toEqual(['lost']);
    });
  });

  const echo = (limit: number) => async (request: ApiRequest) => text(200, `<${await request.body(limit)}>`);

  test.each([
    ['content-length: 3', 'abc', '200 OK', '<abc>'],
    ['transfer-encoding: chunked', '1\r\na\r\n2\r\nbc\r\n0\r\n\r\n', '200 OK', '<abc>'],
    ['content-length: 5', '', '413', 'limit of 4 bytes'],
    ['transfer-encoding: chunked', '5\r\nabcde\r\n', '413', 'limit of 4 bytes'],
  ])('a body with %s and %j gets %s', async (header, body, status, end) => {
    await start(echo(4));
    expect(await receive(send(post(header, body)), end)).toContain(`HTTP/1.1 ${status}`);
  });

  test('a body that stalls gets 408', async () => {
    await start(echo(4), { bodyTimeoutMs: 10 });
    expect(await receive(send(post('content-length: 3', 'a')), '10 ms')).toContain('HTTP/1.1 408');
  });

  test('large bodies share a limit, which a disconnect frees and small bodies do not need', async () => {
    const held: ApiRequest[] = [];
    await start(
      async (request) => {
        if ((await request.body(1e6)).length < 10) return text(200, 'small');
        held.push(request);
        await once(request.signal, 'abort');
        return text(200, '');
      },
      { requestsMax: 10 },
      600_000,
    );
    const large = post('content-length: 150000', 'x'.repeat(150_000));
    const first = send(large);
    await waitUntil('the first body is read', () => held.length === 1);
    send(large);
    await waitUntil('the second body waits', () => memory.hasWaiters);
    expect(await receive(send(post('content-length: 1', 'x')), 'small')).toContain('200 OK');
    first.destroy();
    await waitUntil('the disconnect is noticed', () => held[0]!.signal.aborted);
    await waitUntil('another body is read', () => held.length === 2);
  });

  test.each([
    [2, 100],
    [100, 4],
  ])(
    'abandoned requests count against the limit (%d, with %d connections) until they end',
    async (requestsMax, connectionsMax) => {
      const held: { readonly request: ApiRequest; end(): void }[] = [];
      await start(
        (request) =>
          request.target === '/quick'
            ? text(200, 'done')
            : new Promise((resolve) => held.push({ request, end: () => resolve(text(200, '')) })),
        { requestsMax },
        undefined,
        connectionsMax,
      );
      const clients = [send(get('/')), send(get('/'))];
      await waitUntil('both requests have started', () => held.length === 2);
      for (const client of clients) client.destroy();
      await waitUntil('the disconnects are noticed', () =>
        held.every(({ request }) => request.signal.aborted),
      );
      expect(await receive(send(get('/quick')), 'retry later')).toMatch(
        /^HTTP\/1.1 503.*limit of 2 requests/s,
      );
      held[0]!.end();
      expect(await receive(send(get('/quick')), 'done')).toContain('200 OK');
    },
  );

  test('silent connections and the requests of one principal leave room for probes and for others', async () => {
    const held: ApiRequest[] = [];
    await start(
      async (request) => {
        if (request.target === '/') {
          held.push(request);
          await once(request.signal, 'abort');
        }
        return text(200, 'done');
      },
      { requestsMax: 4 },
    );
    for (let count = 0; count < 4; count++) send(get('/'));
    await waitUntil('the requests have started', () => held.length === 4);
    const silent = Array.from({ length: 20 }, () => send('').resume());
    await waitUntil(
      'the connections above the limit are closed',
      () => silent.filter(({ closed }) => closed).length === 18,
    );
    expect(await receive(send(get('/')), 'retry later')).toContain('HTTP/1.1 503');
    for (const path of ['/probe', '/bob']) expect(await receive(send(get(path)), 'done')).toContain('200 OK');
    expect(held.filter(({ signal }) => signal.aborted)).toEqual([]);
  });

  test('too many pipelined requests close their connection', async () => {
    await start(({ signal }) => once(signal, 'abort').then(() => text(200, '')));
    expect(await send(get('/').repeat(130)).toArray()).toEqual([]);
  });

  test('the connection serves the next request after a chunked body that was too large', async () => {
    await start(echo(4));
    const socket = send(post('transfer-encoding: chunked'));
    await once(socket, 'connect');
    socket.write(
      `${`10000\r\n${'a'.repeat(65_536)}\r\n`.repeat(8)}0\r\n\r\n${post('content-length: 1', 'b')}`,
    );
    expect(await receive(socket, '<b>')).toContain('HTTP/1.1 413');
  });

  // Each piece is above the stream's high-water mark, but the network takes it at once.
  test('sends one piece per turn of the event loop, even to a fast reader', async () => {
    let turn = 0;
    const turns = new Set<number>();
    function* pieces(): Generator<string> {
      for (let piece = 0; piece < 30; piece++) {
        turns.add(turn);
        setImmediate(() => turn++);
        yield piece === 29 ? 'last' : 'x'.repeat(40_000);
      }
    }
    await start(() => ({ status: 200, headers: {}, body: pieces() }));
    await receive(send(get('/')), 'last');
    expect(turns.size).toBe(30);
  });

  test('a long text is sent in slices that keep surrogate pairs whole', async () => {
    const long = `a${'😀'.repeat(600_000)}`;
    await start(() => text(200, long));
    const [response] = await once(
      httpGet({ host: '127.0.0.1', port: server.port, agent: false }),
      'response',
    );
    expect(response.headers['transfer-encoding']).toBe('chunked');
    expect(Buffer.concat(await response.toArray()).equals(Buffer.from(long))).toBe(true);
  });

  test('an exception is logged, and the client learns no details', async () => {
    await start(() => Promise.reject(new Error('secret')));
    expect(await receive(send(get('/')), 'server log')).toMatch(/^HTTP\/1.1 500(?!.*secret)/s);
    expect(errors).toEqual(['A request to the test port failed']);
  });

  test('pipelined requests are handled one at a time', async () => {
    const events: string[] = [];
    await start(async ({ target }) => {
      events.push(`start ${target}`);
      await new Promise((resolve) => setImmediate(resolve));
      events.push(`end ${target}`);
      return text(200, `<${target}>`);
    });
    expect(await receive(send(get('/a') + get('/b') + get('/c')), '</c>')).toMatch(/<\/a>.*<\/b>/s);
    expect(events).toEqual(['start /a', 'end /a', 'start /b', 'end /b', 'start /c', 'end /c']);
  });

  test('the client that has not read for longest is disconnected, and its stream ends', async () => {
    const ended: string[] = [];
    const piece = Buffer.alloc(1024 * 1024);
    async function* endless(name: string) {
      try {
        for (;;) yield piece;
      } finally {
        ended.push(name);
      }
    }
    await start(({ target }) => ({ status: 200, headers: {}, body: endless(target) }), {}, 3 * piece.length);
    send(get('/a'));
    send(get('/b'));
    await waitUntil('a stream has ended', () => ended.length > 0);
    expect(ended).toHaveLength(1);
  });

  test('cached responses keep their order, and reach a client that has closed its side', async () => {
    await start(() => text(200, 'miss'));
    const request = (target: string): string => `GET ${target} HTTP/1.1\r\nHost: a\r\n\r\n`;
    const pipelined = receive(send(request('/cached').repeat(2) + request('/other')), 'miss');
    const halfClosed = receive(send(request('/cached').repeat(2) + request('/last')).end(), 'end');
    expect((await pipelined).match(/hit|miss/g)).toEqual(['hit', 'hit', 'miss']);
    expect((await halfClosed).match(/hit|end/g)).toEqual(['hit', 'hit', 'end']);
  });
});
