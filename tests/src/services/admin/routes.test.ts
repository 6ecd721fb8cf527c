// Status, headers and body of the routes over real HTTP, including unusual requests.
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { type AdminServer, startAdmin } from '../../../../src/services/admin/server';
import type { TestEndpoint } from '../../../../src/services/admin/test-controls';
import { lineLogger } from '../../../support/fixtures';

const echo: TestEndpoint = {
  isOpenToAll: false,
  async run(command, args) {
    if (command === 'invalid') throw Object.assign(new Error('no such command'), { code: 'INVALID' });
    if (command === 'bug') throw new Error('a bug');
    return { command, args };
  },
};

const lines: string[] = [];
const logger = lineLogger(lines);
const withToken = { authorization: 'Bearer secret' };

let plain: AdminServer;
/** With admin.token and test controls. */
let full: AdminServer;
beforeAll(async () => {
  const at = { host: '127.0.0.1', port: 0 };
  plain = await startAdmin(at, () => [], { config: defaultBrokerConfig(), logger, tests: null });
  full = await startAdmin(at, () => [], {
    config: defaultBrokerConfig({ 'admin.token': 'secret' }),
    logger,
    tests: echo,
  });
});
afterAll(() => Promise.all([plain.close(), full.close()]));

async function send({ port }: AdminServer, line: string, body: string | Buffer = '', sent = {}) {
  const [method, path] = line.split(' ');
  const headers = { 'content-length': Buffer.byteLength(body), ...sent };
  const outgoing = request({ host: '127.0.0.1', port, method, path, headers, agent: false }).end(body);
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
  const {
    date: _date,
    connection: _connection,
    'transfer-encoding': _encoding,
    'content-length': _length,
    ...rest
  } = response.headers;
  return { status: response.statusCode, headers: rest, body: await text(response) };
}

const typed = (type: string) => (status: number, body: string) => ({
  status,
  headers: { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' },
  body,
});
const plainText = typed('text/plain');
const json = (status: number, value: object) =>
  typed('application/json')(status, `${JSON.stringify(value)}\n`);
const notFound = (path: string) =>
  plainText(404, `${path} is not served; there are: /livez /readyz /healthz /syncz /metrics /version\n`);
const notAllowed = { status: 405, headers: { allow: 'GET, HEAD' }, body: '' };
const unauthorized = {
  status: 401,
  headers: { 'www-authenticate': 'Bearer' },
  body: 'admin.token is missing or wrong\n',
};
const controlsOff = json(404, { error: 'this broker was started without --test-controls' });

test.each([
  ['GET /', plainText(200, '/livez\n/readyz\n/healthz\n/syncz\n/metrics\n/version\n')],
  ['GET /livez?a=%&b=/?', plainText(200, 'live\n')],
  ['HEAD /readyz', plainText(503, '')],
  ['HEAD /unknown', plainText(404, '')],
  ['GET /unknown?query', notFound('/unknown')],
  ['GET /livez/', notFound('/livez/')],
  ['GET //livez', notFound('//livez')],
  ['GET /%6civez', notFound('/%6civez')],
  ['GET /%zz', notFound('/%zz')],
  ['GET /test', notFound('/test')],
  ['GET *', notFound('*')],
  ['POST /metrics', notAllowed],
  ['PURGE /unknown', notAllowed],
  ['OPTIONS *', notAllowed],
  ['POST /test/time', controlsOff],
  ['GET /test/', controlsOff],
])('response to %s by default', async (line, expected) => {
  expect(await send(plain, line)).toEqual(expected);
});

test.each([
  ['GET /livez', '', plainText(200, 'live\n')],
  ['GET /livez', 'an ignored body', plainText(200, 'live\n')],
  ['GET /readyz', '', plainText(503, 'starting\n')],
  ['GET /healthz', '', plainText(503, 'starting\n')],
  ['GET /syncz', '', plainText(503, 'starting\n')],
  ['POST /livez', '', notAllowed],
  ['GET /', '', unauthorized],
  ['GET /version', '', unauthorized],
  ['POST /metrics', '', unauthorized],
  ['GET /livez/', '', unauthorized],
  ['POST /test/time', '', unauthorized],
  ['GET /test/time', '', unauthorized],
])('response to %s %j without the token, with test controls', async (line, body, expected) => {
  expect(await send(full, line, body)).toEqual(expected);
});

test.each([
  ['POST /test/time?query', ' ', json(200, { command: 'time', args: {} })],
  ['POST /test/a/%zz/', '{"b":1}', json(200, { command: 'a/%zz/', args: { b: 1 } })],
  ['GET /test/time', '', json(200, { command: 'time', args: {} })],
  ['GET /test/reset', '', json(405, { error: '/test/reset takes POST' })],
  ['POST /test/invalid', '', json(400, { error: 'no such command' })],
])('response to %s %j with the token', async (line, body, expected) => {
  expect(await send(full, line, body, withToken)).toEqual(expected);
});

test('a handler that throws gives 500 and a log line', async () => {
  expect(await send(full, 'POST /test/bug', '', withToken)).toEqual(
    json(500, { error: 'internal error: a bug' }),
  );
  expect(lines.splice(0)).toEqual([
    expect.stringMatching(/^error .*POST \/test\/\*command on the admin port failed/),
  ]);
});

test('a foreign Host is rejected except by the probes and with the token', async () => {
  const host = { host: 'page.test:9644' };
  expect(await send(plain, 'GET /metrics', '', host)).toMatchObject({ status: 403 });
  expect(await send(plain, 'GET /livez', '', host)).toMatchObject({ status: 200 });
  expect(await send(full, 'GET /version', '', { ...host, ...withToken })).toMatchObject({ status: 200 });
});

test('the token opens the routes that require it', async () => {
  const headers = { authorization: 'Bearer secret' };
  expect(await send(full, 'GET /version', '', headers)).toMatchObject({ status: 200 });
  expect(await send(full, 'GET /unknown', '', headers)).toEqual(notFound('/unknown'));
});

test('test controls reject a web page before they check the method', async () => {
  expect(await send(full, 'GET /test/time', '', { origin: 'null' })).toEqual(
    json(403, { error: 'web pages may not control the broker' }),
  );
});

test('a body that is not JSON gets 400', async () => {
  expect(await send(full, 'POST /test/time', '{', withToken)).toMatchObject({
    status: 400,
    body: expect.stringMatching(/^\{"error":"the request body is not valid JSON: /),
  });
});

const tooLarge = {
  status: 413,
  body: json(413, {
    error: "The request body exceeds the limit of 3670016 bytes, which follows from the server's memory",
  }).body,
};

test('a Content-Length above the limit of its route gets 413 before the body arrives', async () => {
  const headers = { ...withToken, 'content-length': 3_670_017 };
  expect(await send(full, 'POST /test/time', '{', headers)).toMatchObject(tooLarge);
});

test('a chunked body above the limit of its route gets 413', async () => {
  const options = { port: full.port, host: '127.0.0.1', method: 'POST', path: '/test/time', agent: false };
  const outgoing = request({ ...options, headers: withToken });
  outgoing.write(Buffer.alloc(3_670_017));
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
  expect({ status: response.statusCode, body: await text(response) }).toEqual(tooLarge);
  outgoing.destroy();
});

test('a client that disconnects within its body does not affect the server', async () => {
  const socket = connect(full.port, '127.0.0.1').resume();
  socket.end(
    'POST /test/time HTTP/1.1\r\nhost: x\r\nauthorization: Bearer secret\r\ncontent-length: 10\r\n\r\n{',
  );
  await once(socket, 'close');
  expect(await send(full, 'GET /livez')).toMatchObject({ status: 200 });
  expect(lines).toEqual([]);
});
