import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { hostPolicyOf, isHostAllowed } from '../../../src/http/host-check';

const policyOf = (settings = {}) =>
  hostPolicyOf(
    defaultBrokerConfig({ 'advertised.listeners': 'PLAINTEXT://Kafka.example.com:9092', ...settings }),
  );

const browser = { 'user-agent': 'Mozilla/5.0', 'accept-language': 'en' };
const prometheus = { 'user-agent': 'Prometheus/3.0.0' };

test.each([
  undefined,
  'localhost:9644',
  '10.0.0.7:9644',
  '[::ffff:10.0.0.7]:9644',
  'kafka_1',
  'kafka-0.kafka.prod.svc:9644',
  'kafka.prod.svc.cluster.local.:9644',
  'host.docker.internal',
  'KAFKA.example.com:9644',
])('Host %s is allowed for every client', (host) => {
  expect(isHostAllowed({ ...browser, host }, true, policyOf())).toBe(true);
});

test.each(['page.test', 'localhost.page.test', '10.0.0.7.page.test:9644', 'kafka.example.com.page.test.'])(
  'Host %s is rejected for a browser',
  (host) => {
    expect(isHostAllowed({ ...browser, host }, false, policyOf())).toBe(false);
  },
);

test.each([
  ['a remote Prometheus', prometheus, false, true],
  ["a remote client with Node's fetch", { 'accept-language': '*', 'sec-fetch-mode': 'cors' }, false, true],
  ['a page that imitates Prometheus', { ...prometheus, 'accept-language': '' }, false, false],
  ['a local client', prometheus, true, false],
])('an unknown name from %s', (_, headers, isFromLoopback, isAllowed) => {
  expect(isHostAllowed({ ...headers, host: 'kafka.prod:9644' }, isFromLoopback, policyOf())).toBe(isAllowed);
});

test.each([
  ['a.test,b.test', 'b.test', true],
  ['*.a.test', 'x.a.test', true],
  ['*.a.test', 'xa.test', false],
  ['a.test', 'b.test', false],
  ['*', 'b.test', true],
])('admin.allowed.hosts=%s decides on %s for every client', (allowed, host, isAllowed) => {
  const policy = policyOf({ 'admin.allowed.hosts': allowed });
  for (const client of [browser, prometheus])
    expect(isHostAllowed({ ...client, host }, false, policy)).toBe(isAllowed);
});

test.each([
  ['pyralog.dev:8081', prometheus, '', true],
  ['registry.dev', prometheus, '', true],
  ['pyralog.dev', browser, '', false],
  ['pyralog.dev', prometheus, 'a.test', false],
  ['pyralog.app', prometheus, '', false],
  ['www.pyralog.dev', prometheus, '', false],
])('a sidecar in the namespace dev forwards a request for %s (%#)', (host, client, allowed, isAllowed) => {
  const policy = policyOf({
    'advertised.listeners': 'PLAINTEXT://pyralog-broker-0.dev.svc.cluster.local:9092',
    'admin.allowed.hosts': allowed,
  });
  expect(isHostAllowed({ ...client, host }, true, policy)).toBe(isAllowed);
});
