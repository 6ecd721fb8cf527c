import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import {
  accessPolicyOf,
  adminHostOf,
  checkPermissions,
  type Permission,
} from '../../../../src/services/admin/auth';

const defaults = accessPolicyOf(defaultBrokerConfig());

test.each([
  ['', {}],
  ['localhost', { listeners: 'PLAINTEXT://127.0.0.1:9092' }],
  ['localhost', { listeners: 'PLAINTEXT://[::1]:9092' }],
  ['localhost', { listeners: 'SSL://:9093' }],
  ['localhost', { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }],
  ['::', { listeners: 'SSL://:9093', 'admin.host': '::' }],
  ['10.0.0.1', { listeners: 'SSL://:9093', 'admin.host': '10.0.0.1' }],
  ['', { listeners: 'SSL://:9093', 'admin.token': 'secret' }],
])('the admin port is at "%s" with %j', (host, settings) => {
  expect(adminHostOf(defaultBrokerConfig(settings))).toBe(host);
});

test.each([
  { authorization: undefined, token: null, status: undefined },
  { authorization: 'Bearer secret', token: 'secret', status: undefined },
  { authorization: 'bearer  secret', token: 'secret', status: undefined },
  { authorization: Buffer.from('Bearer tök€').toString('latin1'), token: 'tök€', status: undefined },
  ...[undefined, 'Bearer '].map((authorization) => ({ authorization, token: '', status: 401 })),
  { authorization: 'Bearer tök', token: 'tök', status: undefined },
  { authorization: Buffer.from('Bearer täk').toString('latin1'), token: 'tök', status: 401 },
  ...[undefined, '', 'secret', 'Bearer ', 'Bearer secre', 'Bearer secrets', 'Basic secret'].map(
    (authorization) => ({ authorization, token: 'secret', status: 401 }),
  ),
])(
  'with admin.token $token, the header $authorization is denied with $status',
  ({ authorization, token, status }) => {
    const requester = { headers: { authorization }, remoteAddress: '127.0.0.1' };
    expect(checkPermissions(['admin-token'], requester, { ...defaults, token, tests: null })?.status).toBe(
      status,
    );
  },
);

test.each([
  { remoteAddress: '127.0.0.1', isOpenToAll: false, status: undefined },
  { remoteAddress: '::ffff:127.0.0.2', isOpenToAll: false, status: undefined },
  { remoteAddress: '::1', isOpenToAll: false, status: undefined },
  { remoteAddress: '192.0.2.1', isOpenToAll: false, status: 403 },
  { remoteAddress: '', isOpenToAll: false, status: 403 },
  { remoteAddress: '192.0.2.1', isOpenToAll: true, status: undefined },
])(
  'test controls (open to all: $isOpenToAll) deny $remoteAddress with $status',
  ({ remoteAddress, isOpenToAll, status }) => {
    const policy = { ...defaults, tests: { isOpenToAll } };
    expect(checkPermissions(['test-controls'], { headers: {}, remoteAddress }, policy)?.status).toBe(status);
  },
);

test('a route with several permissions requires all of them', () => {
  const permissions: Permission[] = ['test-controls', 'admin-token'];
  const policy = { ...defaults, token: 'secret', tests: { isOpenToAll: true } };
  expect(checkPermissions(permissions, { headers: {}, remoteAddress: '::1' }, policy)?.status).toBe(401);
});

test.each([
  [{}, {}, false],
  [{ host: 'host.docker.internal:9644' }, {}, false],
  [{ 'x-forwarded-for': '127.0.0.1' }, {}, true],
  [{ 'x-forwarded-proto': 'https' }, {}, true],
  [{ forwarded: 'for=192.0.2.1' }, {}, true],
  [{ 'x-real-ip': '192.0.2.1' }, {}, true],
  [{ via: '1.1 proxy' }, {}, true],
  [{ host: 'kafka.internal' }, { 'admin.allowed.hosts': 'kafka.internal' }, true],
  [{ host: 'kafka.example.com' }, { 'admin.host': 'kafka.example.com' }, true],
  [{}, { 'console.trusted.proxies': '127.0.0.1' }, true],
  [{}, { 'console.trusted.proxies': '10.0.0.1', 'admin.allowed.hosts': 'kafka.internal' }, false],
])('a request from loopback with %j and the settings %j is forwarded: %s', (sent, settings, isForwarded) => {
  const requester = {
    headers: { host: 'localhost', authorization: 'Bearer secret', ...sent },
    remoteAddress: '127.0.0.1',
  };
  const isDenied = (permission: Permission, more = {}): boolean => {
    const policy = {
      ...accessPolicyOf(defaultBrokerConfig({ ...settings, ...more })),
      tests: { isOpenToAll: false },
    };
    return checkPermissions([permission], requester, policy) !== null;
  };
  const secured = { listeners: 'SSL://:9093' };
  expect([isDenied('test-controls'), isDenied('admin-token', secured)]).toEqual([isForwarded, isForwarded]);
  expect([isDenied('admin-token'), isDenied('admin-token', { ...secured, 'admin.token': 'secret' })]).toEqual(
    [false, false],
  );
});
