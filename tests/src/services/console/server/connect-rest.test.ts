import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { shownMessage } from '../../../../../src/client/cdc/connect-api';
import { demandConfigAccess } from '../../../../../src/services/console/server/connect-access';
import { callConnect, URL_KEY } from '../../../../../src/services/console/server/connect-rest';
import { controlConnector } from '../../../../../src/services/console/server/connector-changes';
import type { Context } from '../../../../../src/services/console/server/context';
import { Input } from '../../../../../src/services/console/server/input';
import { SimulatedConsole } from './simulated-console';

const CONTENT = { body: {}, settings: { password: 's3cret' } };
let reply: [status: number, body: string];
let received: IncomingMessage;
let context: Context;

const connect = createServer((request, response) => {
  received = request.resume();
  response.writeHead(reply[0]).end(reply[1]);
});
const address = () => `127.0.0.1:${(connect.address() as AddressInfo).port}`;
const contextWith = async (url: string) =>
  (await new SimulatedConsole(1, { [URL_KEY]: url }).start()).contextOf();

beforeAll(async () => {
  await once(connect.listen(0, '127.0.0.1'), 'listening');
  context = await contextWith(`http://${address()}`);
});
afterAll(async () => {
  connect.closeAllConnections();
  await once(connect.close(), 'close');
});

test('a request has the path and credentials of the URL, and a content type only with a body', async () => {
  const seen = () => [received.url, received.headers.authorization, received.headers['content-type']];
  reply = [204, ''];
  expect(await callConnect(context, 'GET', '/a')).toBeNull();
  expect(seen()).toEqual(['/a', undefined, undefined]);
  await callConnect(await contextWith(`http://me:p%40ss@${address()}/connect/`), 'PUT', '/a', CONTENT);
  expect(seen()).toEqual(['/connect/a', `Basic ${btoa('me:p@ss')}`, 'application/json']);
});

test.each([
  [300, '', undefined, 'conflict', /status 300\.$/],
  [404, '{"message":"Unknown"}', undefined, 'not-found', /404\. Unknown$/],
  [400, '<html>', undefined, 'conflict', /rejects some characters/],
  [400, '{"message":"Not s3cret"}', CONTENT, 'invalid', /400\. Not \[hidden\]$/],
  [409, '{}', CONTENT, 'conflict', /status 409\.$/],
  [500, '{}', CONTENT, 'unavailable', /status 500\.$/],
  [504, '<html>', undefined, 'unavailable', /status 504\.$/],
  [302, '', undefined, 'unavailable', /^Cannot reach Connect at .*redirect/],
])('the status %d with the body %j is an error', async (status, body, content, code, message) => {
  reply = [status, body];
  await expect(callConnect(context, 'PUT', '/', content)).rejects.toMatchObject({
    code,
    message: expect.stringMatching(message),
  });
});

test('a response may have 1 MiB', async () => {
  reply = [200, '{}'.padEnd(2 ** 20)];
  expect(await callConnect(context, 'GET', '/')).toEqual({});
  reply[1] += ' ';
  await expect(callConnect(context, 'GET', '/')).rejects.toThrow('its response exceeds 1048576 bytes');
});

test('a message is cut after 600 characters', () => {
  const text = 'x'.repeat(600);
  expect([shownMessage(text, {}), shownMessage(`${text}y`, {})]).toEqual([text, `${text}…`]);
});

test('a change has more time than Connect allows itself', async () => {
  reply = [204, ''];
  const timeout = jest.spyOn(AbortSignal, 'timeout');
  for (const method of ['GET', 'PUT', 'POST', 'DELETE']) await callConnect(context, method, '/');
  const timesMs = timeout.mock.calls.flat();
  timeout.mockRestore();
  expect(timesMs).toEqual([10_000, 100_000, 100_000, 100_000]);
});

test('a change that times out is not reported as failed', async () => {
  const expired = AbortSignal.abort(new DOMException('Too late', 'TimeoutError'));
  const timeout = jest.spyOn(AbortSignal, 'timeout').mockReturnValue(expired);
  const messageOf = (method: string) => callConnect(context, method, '/').catch(({ message }) => message);
  const messages = [await messageOf('GET'), await messageOf('DELETE')];
  timeout.mockRestore();
  expect(messages).toEqual([
    `Cannot reach Connect at http://${address()}: Too late`,
    `Connect at http://${address()} has not responded within 100 s, and may still carry out the request`,
  ]);
});

test('without a config topic, nobody may change connectors', async () => {
  await expect(demandConfigAccess(context)).rejects.toThrow('No config topic of Connect was found');
});

test.each([
  ['pause', 'PUT /connectors/c/pause'],
  ['resume', 'PUT /connectors/c/resume'],
  ['restart', 'POST /connectors/c/restart?includeTasks=true'],
])('%s sends %s, and is logged', async (action, route) => {
  reply = [200, '{"connector":{"worker_id":"w"}}'];
  const changed = jest.fn();
  const control = (connector: string) =>
    controlConnector(new Input({ action, connector, worker: 'w' }), { ...context, changed });
  await control('c');
  await expect(control('..')).rejects.toThrow('There is no connector ..');
  expect([`${received.method} ${received.url}`, changed.mock.calls]).toEqual([
    route,
    [[`${action} connector c`]],
  ]);
});

test('a GET finds a worker that responds and the request stays there, but a change is never repeated', async () => {
  const hangsUp = createServer((request) => request.destroy());
  await once(hangsUp.listen(0, '127.0.0.1'), 'listening');
  const broken = `http://127.0.0.1:${(hangsUp.address() as AddressInfo).port}`;
  const both = await contextWith(`,${broken} ,, http://me:a,b@${address()}/ ,`);
  try {
    reply = [404, ''];
    await expect(callConnect(both, 'GET', '/')).rejects.toMatchObject({
      code: 'not-found',
      message: expect.stringMatching(
        /^Cannot reach.*\nConnect at http:..127[\d.:]+ responded with status 404/,
      ),
    });
    reply = [200, '{}'];
    await expect(callConnect(both, 'POST', '/')).rejects.toThrow(broken);
    for (const method of ['GET', 'POST']) expect(await callConnect(both, method, '/')).toEqual({});
    expect(received.headers.authorization).toBe(`Basic ${btoa('me:a,b')}`);
  } finally {
    hangsUp.close();
  }
});
