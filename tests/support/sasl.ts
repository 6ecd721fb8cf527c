/** Clients of simulated brokers that log in. */
import {
  type Fields,
  type Message,
  SaslAuthenticateRequest,
  SaslAuthenticateResponse,
  SaslHandshakeRequest,
  SaslHandshakeResponse,
  type ValueOf,
} from '../../protocol';
import { clientExchange, type SaslLogin } from '../../src/security/sasl/client';
import type { World } from '../sim/host';
import { decodeReply, elapseUntil, type MemoryClient } from './memory-client';

/** The next answer; null if the connection closes without one. */
export async function nextFrame(world: World, client: MemoryClient): Promise<Buffer | null> {
  await elapseUntil(world, () => client.frames.length > 0 || client.isClosed, 60_000);
  return client.frames.shift() ?? null;
}

export async function exchange<Q extends Fields, S extends Fields>(
  world: World,
  client: MemoryClient,
  [request, response]: readonly [Message<Q>, Message<S>],
  version: number,
  body: Parameters<typeof client.send<Q>>[2],
): Promise<ValueOf<Message<S>> | null> {
  client.send(request, version, body);
  const frame = await nextFrame(world, client);
  return frame === null ? null : decodeReply(response, version, frame);
}

export const handshakeApi = [SaslHandshakeRequest, SaslHandshakeResponse] as const;
export const authenticateApi = [SaslAuthenticateRequest, SaslAuthenticateResponse] as const;

/** Returns the last answer to SaslAuthenticate; null if the connection closed before. */
export async function logIn(
  world: World,
  client: MemoryClient,
  login: SaslLogin,
  version = 2,
): Promise<ValueOf<Message<(typeof SaslAuthenticateResponse)['fields']>> | null> {
  const { mechanism } = login;
  const shaken = await exchange(world, client, handshakeApi, 1, { mechanism });
  if (shaken?.errorCode !== 0) return null;
  const { answer, first } = clientExchange(login, 'nonce-of-the-test');
  for (let authBytes: Buffer | null = first; ;) {
    const responded = await exchange(world, client, authenticateApi, version, { authBytes });
    if (responded === null || responded.errorCode !== 0) return responded;
    authBytes = answer(responded.authBytes);
    if (authBytes === null) return responded;
  }
}

/** Settings of a broker whose listener takes PLAIN from alice and bob. */
export const plainListener = {
  listeners: 'SASL_PLAINTEXT://:9092',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret" user_bob="hidden";',
};
