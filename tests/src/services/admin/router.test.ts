import { textError, textResponse } from '../../../../src/http/response';
import { RouteTable } from '../../../../src/http/route-table';
import { matchRoute, type Route } from '../../../../src/services/admin/router';

const table = [
  'GET /subjects',
  'GET /subjects/deleted',
  'GET /subjects/:subject',
  'DELETE /subjects/:subject',
  'POST /subjects/:subject/versions/:version',
  'GET /files/*rest',
].map((line): Route => {
  const [method, path] = line.split(' ') as [Route['method'], string];
  const handle = () => textResponse(200, line);
  return { method, path, permissions: [], bodySizeBytesMax: null, errorResponse: textError, handle };
});

const match = (request: string) =>
  matchRoute(new RouteTable(table), ...(request.split(' ') as [string, string]));

test.each([
  ['GET /subjects', 'GET /subjects', {}],
  ['HEAD /subjects', 'GET /subjects', {}],
  ['GET /subjects?prefix=/a?b%', 'GET /subjects', {}],
  ['GET /subjects/deleted', 'GET /subjects/deleted', {}],
  ['GET /subjects/a', 'GET /subjects/:subject', { subject: 'a' }],
  ['DELETE /subjects/a', 'DELETE /subjects/:subject', { subject: 'a' }],
  ['GET /subjects/a%2Fb%3F+%C3%A9', 'GET /subjects/:subject', { subject: 'a/b?+é' }],
  ['GET /subjects/%252F', 'GET /subjects/:subject', { subject: '%2F' }],
  ['GET /subjects/:.context:a', 'GET /subjects/:subject', { subject: ':.context:a' }],
  [
    'POST /subjects/a/versions/1',
    'POST /subjects/:subject/versions/:version',
    { subject: 'a', version: '1' },
  ],
  ['GET /files/', 'GET /files/*rest', { rest: '' }],
  ['GET /files/a/%2F%zz', 'GET /files/*rest', { rest: 'a/%2F%zz' }],
])('%s matches %s', (request, route, params) => {
  const [method, path] = route.split(' ');
  expect(match(request)).toEqual({ route: expect.objectContaining({ method, path }), error: null, params });
});

test.each(['', '*', '/', '/subjects/', '//subjects', '/Subjects', '/%73ubjects', '/subjects/a/', '/files'])(
  'the target "%s" matches no route',
  (target) => {
    expect(matchRoute(new RouteTable(table), 'GET', target)).toBeNull();
  },
);

test.each([
  ['PUT /subjects/a', ['GET', 'HEAD', 'DELETE']],
  ['DELETE /subjects/deleted', ['GET', 'HEAD']],
  ['HEAD /subjects/a/versions/1', ['POST']],
])('%s gets 405 with the methods of its path', (request, allow) => {
  expect(match(request)?.error).toMatchObject({ status: 405, allow });
});

test.each(['%', '%zz', '%C3', '%ED%A0%80', '%C0%AF'])('the malformed parameter %s gets 400', (segment) => {
  expect(match(`GET /subjects/${segment}`)?.error).toEqual({
    status: 400,
    message: `/subjects/${segment} is not valid percent-encoded UTF-8`,
  });
});
