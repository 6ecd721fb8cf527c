import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  ErrorCode,
  MetadataRequest,
  MetadataResponse,
  SaslHandshakeRequest,
  SaslHandshakeResponse,
} from '../../../protocol';
import { exchange, handshakeApi, nextFrame, plainListener } from '../../support/sasl';
import { servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

const ILLEGAL_SASL_STATE = 34;

test('without SASL every version is told so, and may go on without', async () => {
  const broker = await startSimulatedBroker();
  for (const version of servedVersions(17)) {
    for (const mechanism of ['PLAIN', '']) {
      const response = await broker.request(SaslHandshakeRequest, SaslHandshakeResponse, version, {
        mechanism,
      });
      expect(response).toEqual({ errorCode: ILLEGAL_SASL_STATE, mechanisms: [] });
    }
  }
  const { brokers } = await broker.request(MetadataRequest, MetadataResponse, 1, { topics: [] });
  expect(brokers).toHaveLength(1);
});

test('every version chooses a mechanism, or learns which there are', async () => {
  const { connect, world } = await startSimulatedBroker(plainListener);
  for (const version of servedVersions(17)) {
    const chosen = await exchange(world, await connect(), handshakeApi, version, { mechanism: 'PLAIN' });
    expect(chosen).toEqual({ errorCode: 0, mechanisms: ['PLAIN'] });
    const client = await connect();
    const refused = await exchange(world, client, handshakeApi, version, { mechanism: 'GSSAPI' });
    expect(refused).toEqual({ errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms: ['PLAIN'] });
    expect(await nextFrame(world, client)).toBeNull();
  }
});

test('before the handshake, the broker accepts only one ApiVersions request', async () => {
  const { connect, lines, world } = await startSimulatedBroker(plainListener);
  const versionsApi = [ApiVersionsRequest, ApiVersionsResponse] as const;
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  const client = await connect();
  const nameless = { ...software, clientSoftwareName: '' };
  expect((await exchange(world, client, versionsApi, 3, nameless))?.errorCode).toBe(42);
  expect((await exchange(world, client, versionsApi, 3, software))?.errorCode).toBe(0);
  expect(await exchange(world, client, versionsApi, 3, software)).toBeNull();
  const other = await connect();
  const metadataApi = [MetadataRequest, MetadataResponse] as const;
  expect(await exchange(world, other, metadataApi, 9, { topics: null })).toBeNull();
  expect(lines.at(-1)).toMatch('a request with API key 3 before authentication');
});

test.each([
  ['GSSAPI', 'GSSAPI is not enabled'],
  ['ANY', 'the client did not authenticate'],
])('the log says what the listener requires instead of %s', async (mechanism, reason) => {
  const { connect, lines, world } = await startSimulatedBroker(plainListener);
  await exchange(world, await connect(), handshakeApi, 1, { mechanism });
  expect(lines.at(-1)).toContain(`: ${reason}; this listener requires SASL with PLAIN`);
});
