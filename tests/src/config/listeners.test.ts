import { loadBrokerConfig } from '../../../src/config/broker-config';
import { clientListener, withClientPort } from '../../../src/config/listeners';

const load = (file: Record<string, string>) =>
  loadBrokerConfig({
    file: new Map(Object.entries({ 'log.dirs': '/data', ...file })),
    overrides: new Map(),
  });

const refused = (file: Record<string, string>): string => load(file).errors?.join('\n') ?? 'taken';

test('takes the names that operators for Kubernetes generate, and IPv6 addresses', () => {
  const { config } = load({
    'node.id': '0',
    'process.roles': 'broker,controller',
    'controller.listener.names': 'CONTROL-9090',
    'controller.quorum.voters': '0@localhost:24302',
    listeners: 'CONTROL-9090://[::1]:24302,replication.a://0.0.0.0:24301,PLAIN-9092://::1:24300',
    'advertised.listeners': 'REPLICATION.A://localhost:24301,PLAIN-9092://[2001:db8::7]:24300',
    'listener.security.protocol.map':
      'CONTROL-9090 : PLAINTEXT, REPLICATION.A: PLAINTEXT ,PLAIN-9092 :PLAINTEXT',
    'inter.broker.listener.name': 'PLAIN-9092',
  });
  expect(config).toMatchObject({
    listeners: [
      { name: 'REPLICATION.A', host: '0.0.0.0', port: 24301 },
      { name: 'PLAIN-9092', host: '::1', port: 24300 },
    ],
    advertisedListeners: [
      { name: 'REPLICATION.A', host: 'localhost', port: 24301 },
      { name: 'PLAIN-9092', host: '2001:db8::7', port: 24300 },
    ],
    interBrokerListenerName: 'PLAIN-9092',
    cluster: { peerListener: { host: '::1', port: 24302 } },
  });
});

test('refuses names and addresses that would mislead clients', () => {
  const listeners = 'INTERNAL://:9092,EXTERNAL://:9094';
  const named = { listeners, 'listener.security.protocol.map': 'INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT' };
  const problems = {
    'advertised: empty': refused({ 'advertised.listeners': '' }),
    'advertised: no such listener': refused({ ...named, 'advertised.listeners': 'PLAINTEXT://kafka:9092' }),
    'advertised: a variable': refused({ 'advertised.listeners': `PLAINTEXT://$\{HOST_IP}:9092` }),
    'inter-broker: no such listener': refused({ ...named, 'inter.broker.listener.name': 'REPLICATION' }),
    'no protocol': refused({ listeners }),
    'unknown protocol': refused({ ...named, 'listener.security.protocol.map': 'INTERNAL:TLS' }),
    'a controller alone': refused({
      'process.roles': 'controller',
      'controller.listener.names': 'CONTROLLER',
      listeners: 'CONTROLLER://:9093',
    }),
  };
  expect(
    Object.entries(problems)
      .map(([name, text]) => `${name}: ${text}`)
      .join('\n'),
  ).toMatchInlineSnapshot(`
"advertised: empty: Invalid value  for configuration advertised.listeners: expected NAME://host:port, or leave the key unset
advertised: no such listener: Invalid value PLAINTEXT://kafka:9092 for configuration advertised.listeners: listeners has no PLAINTEXT, only INTERNAL, EXTERNAL
advertised: a variable: Invalid value PLAINTEXT://\${HOST_IP}:9092 for configuration advertised.listeners: expected NAME://host:port with a port from 0 to 65535; unresolved variable \${HOST_IP}
inter-broker: no such listener: Invalid value REPLICATION for configuration inter.broker.listener.name: expected one of INTERNAL, EXTERNAL
no protocol: Invalid value INTERNAL://:9092 for configuration listeners: INTERNAL is not in listener.security.protocol.map
Invalid value EXTERNAL://:9094 for configuration listeners: EXTERNAL is not in listener.security.protocol.map
unknown protocol: Invalid value INTERNAL:TLS for configuration listener.security.protocol.map: expected NAME:PROTOCOL with one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL
a controller alone: process.roles=controller needs controller.quorum.voters or controller.quorum.bootstrap.servers"
`);
});

test('a port for clients leaves hosts and other listeners as they are', () => {
  const listeners = 'CONTROLLER://10.0.0.1:9093, PLAINTEXT://127.0.0.1:9092,EXTERNAL://:9094';
  expect(withClientPort(listeners, 'controller', 9192)).toBe(
    'CONTROLLER://10.0.0.1:9093,PLAINTEXT://127.0.0.1:9192,EXTERNAL://:9094',
  );
  expect(clientListener(listeners, 'controller')).toBe('PLAINTEXT://127.0.0.1:9092');
  expect(clientListener('', '')).toBeUndefined();
});

test.each([
  ['A://127.0.0.1:9092,B://127.0.0.2:9092', 'A and B both use port 9092'],
  ['A://:9092,B://[::1]:9092', 'A and B both use port 9092'],
  ['A://127.0.0.1:9092,B://[::1]:9092', 'taken'],
  ['A://:0,B://:0', 'taken'],
])('listeners share a port only across IP versions: %s', (listeners, expected) => {
  expect(refused({ listeners, 'listener.security.protocol.map': 'A:PLAINTEXT,B:PLAINTEXT' })).toContain(
    expected,
  );
});
