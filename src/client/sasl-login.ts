/** Authenticates a client connection with SASL. */
import {
  ErrorCode,
  SaslAuthenticateRequest,
  SaslAuthenticateResponse,
  SaslHandshakeRequest,
  SaslHandshakeResponse,
} from '../../protocol';
import { clientExchange, SaslError, type SaslLogin } from '../security/sasl/client';
import type { ClientConnection } from './connection';
import { AuthenticationError } from './errors';

const handshake = { request: SaslHandshakeRequest, response: SaslHandshakeResponse };
const authenticate = { request: SaslAuthenticateRequest, response: SaslAuthenticateResponse };

/** @param nonce  Unpredictable, printable and without a comma. @throws AuthenticationError, BrokerConnectionError */
export async function logIn(connection: ClientConnection, login: SaslLogin, nonce: string): Promise<void> {
  const { host, port } = connection.address;
  const refused = (message: string): AuthenticationError =>
    new AuthenticationError('SASL', `${host}:${port}`, message);
  const { mechanism } = login;
  const { errorCode, mechanisms } = await connection.send(handshake, { mechanism });
  if (errorCode === ErrorCode.ILLEGAL_SASL_STATE)
    throw refused('this listener does not use SASL: set security.protocol=SSL or PLAINTEXT (omit --sasl)');
  if (errorCode !== ErrorCode.NONE)
    throw refused(
      `Client SASL mechanism '${mechanism}' not enabled in the server, enabled mechanisms are [${mechanisms.join(', ')}]`,
    );
  try {
    const { answer, first } = clientExchange(login, nonce);
    for (let authBytes: Buffer | null = first; authBytes !== null;) {
      const response = await connection.send(authenticate, { authBytes });
      if (response.errorCode !== ErrorCode.NONE)
        throw refused(response.errorMessage ?? 'Authentication failed');
      authBytes = answer(response.authBytes);
    }
  } catch (error) {
    throw error instanceof SaslError ? refused(error.message) : error;
  }
}
