import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { ApiPorts } from '../../../src/launch/apis';

const portsOf = (nodes: number, settings: Record<string, string>): ApiPorts =>
  new ApiPorts(
    Array.from({ length: nodes }, (_, id) => defaultBrokerConfig({ 'node.id': `${id}`, ...settings })),
  );

test.each([
  [{}, [{}, {}, {}]],
  [{ 'registry.port': '0' }, [{ registry: 0 }, { registry: 0 }, { registry: 0 }]],
  [{ 'rest.port': '8082' }, [{ rest: 8082 }, { rest: 8083 }, { rest: 8084 }]],
  [
    { 'registry.port': '8081', 'rest.port': '8082' },
    [
      { registry: 8081, rest: 8082 },
      { registry: 8083, rest: 8084 },
      { registry: 8085, rest: 8086 },
    ],
  ],
])('three nodes with %j get distinct ports', (settings, expected) => {
  const ports = portsOf(3, settings);
  expect([0, 1, 2].map((nodeId) => ports.of(nodeId))).toEqual(expected);
});

test('ports that cannot all be opened are refused', () => {
  expect(() => portsOf(1, { 'registry.port': '8081', 'rest.port': '8081' })).toThrow('must differ');
  expect(() => portsOf(2, { 'registry.port': '65535' })).toThrow('leaves no port for node 1');
});
