import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { Kafka, logLevel } from 'kafkajs';
import { PACKAGE } from '../../../../src/security/sasl/oauth-settings';
import { startBrokerProcess } from '../../../support/broker-process';
import { jwkOf, signedJwt } from '../../../support/jwt';

const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const iat = Math.floor(Date.now() / 1_000);
const token = signedJwt(
  { alg: 'RS256' },
  { sub: 'broker', aud: 'kafka', iss: 'idp', iat, exp: iat + 3_600 },
  privateKey,
);

const provider = createServer(async (request, response) => {
  const { headers, method, url } = request;
  const grant = [method, headers.authorization, headers['content-type'], await text(request)].join();
  if (url === '/keys') response.end(JSON.stringify({ keys: [jwkOf(publicKey)] }));
  else if (grant === 'POST,Basic YTpi,application/x-www-form-urlencoded,grant_type=client_credentials')
    response.end(JSON.stringify({ access_token: token }));
  else response.writeHead(401).end();
});
afterAll(() => void provider.close());

test('brokers whose only mechanism is OAUTHBEARER get their tokens from a provider, and replicate', async () => {
  await once(provider.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(provider.address() as AddressInfo).port}`;
  const prefix = 'listener.name.plaintext.oauthbearer.sasl';
  const overrides = [
    'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms=OAUTHBEARER',
    'sasl.mechanism.inter.broker.protocol=OAUTHBEARER',
    `sasl.oauthbearer.jwks.endpoint.url=${url}/keys`,
    `sasl.oauthbearer.token.endpoint.url=${url}/token`,
    'sasl.oauthbearer.expected.audience=kafka',
    'sasl.oauthbearer.expected.issuer=idp',
    `${prefix}.login.callback.handler.class=${PACKAGE}.OAuthBearerLoginCallbackHandler`,
    `${prefix}.jaas.config=${PACKAGE}.OAuthBearerLoginModule required clientId="a" clientSecret="b";`,
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:broker',
  ].flatMap((setting) => ['--override', setting]);
  const broker = await startBrokerProcess({
    args: ['--memory', '--port', '0', '--nodes', '3', ...overrides],
  });
  const producer = new Kafka({
    brokers: [`127.0.0.1:${broker.port}`],
    sasl: { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: token }) },
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
  }).producer();
  try {
    await producer.connect();
    expect(await producer.send({ topic: 't', messages: [{ value: 'a' }] })).toMatchObject([
      { baseOffset: '0' },
    ]);
  } finally {
    await producer.disconnect();
    await broker.stop();
  }
});
