import { detectService } from '../../../../src/config/environment/services';

type Variables = Readonly<Record<string, string>>;

const REGISTRY = { SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: 'kafka:9092' };
const PROXY = { KAFKA_REST_BOOTSTRAP_SERVERS: 'kafka:9092' };
test.each<[Variables, object]>([
  [{ SCHEMA_REGISTRY_URL: 'http://registry:8081' }, { service: null }],
  [{ ...REGISTRY, KAFKA_OPTS: '-Da=b' }, { service: 'registry' }],
  [PROXY, { service: 'rest-proxy' }],
  [
    { ...PROXY, KAFKA_LISTENERS: 'A://:1' },
    { service: null, warning: expect.stringContaining('KAFKA_LISTENERS') },
  ],
  [{ ...PROXY, KAFKA_LISTENERS: 'A://:1', PYRALOG_SERVICE: 'rest-proxy' }, { service: 'rest-proxy' }],
  [
    { ...PROXY, ...REGISTRY },
    { service: null, problem: expect.stringContaining('set PYRALOG_SERVICE') },
  ],
])('the variables %j select %j', (variables, detected) => {
  expect(detectService(new Map(Object.entries(variables)))).toEqual(detected);
});
