/** Selects the source of the tokens with which this broker logs in to the others, from Kafka's settings. */
import { withoutUserInfo } from '../../text/url';
import { RefusedSettingError } from '../refused-setting';
import type { LoginSource } from './client';
import { jose } from './jwt';
import { pathOf } from './key-source';
import {
  acceptsUnsecured,
  type Endpoint,
  locate,
  type OAuthOptions,
  PACKAGE,
  requireBuiltIn,
  wholeNumber,
} from './oauth-settings';
import { loginWithToken, TokenSource } from './token-source';

const HANDLER_KEY = 'sasl.login.callback.handler.class';
const UNSECURED_HANDLER = `${PACKAGE}.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler`;
const HANDLERS: readonly string[] = ['', '.secured'].map(
  (part) => `${PACKAGE}${part}.OAuthBearerLoginCallbackHandler`,
);
const RETRIEVERS: readonly string[] = ['Default', 'ClientCredentials', 'File'].map(
  (name) => `${PACKAGE}.${name}JwtRetriever`,
);
const TOKEN_ENDPOINT: Endpoint = {
  key: 'sasl.oauthbearer.token.endpoint.url',
  purpose: 'the token with which this broker logs in to the others',
  attack: 'read the client secret and log in as a broker',
};

/** @throws RefusedSettingError */
export function oauthLogin(options: OAuthOptions): LoginSource {
  const { host, logger, value } = options;
  if ((value(HANDLER_KEY)?.trim() || UNSECURED_HANDLER) === UNSECURED_HANDLER) return unsecuredLogin(options);
  requireBuiltIn(value, HANDLER_KEY, HANDLERS);
  requireBuiltIn(value, 'sasl.oauthbearer.jwt.retriever.class', RETRIEVERS);
  const subjectClaim = value('sasl.oauthbearer.sub.claim.name')!;
  try {
    const { tls, url } = locate(TOKEN_ENDPOINT, options);
    if (url.protocol !== 'file:')
      return new TokenSource({ url, tls, host, logger, subjectClaim, form: formOf(options) });
    return tokenForEachLogin(
      () =>
        Buffer.from(host.files.read(pathOf(url)))
          .toString()
          .trim(),
      subjectClaim,
    );
  } catch (error) {
    const { key } = TOKEN_ENDPOINT;
    throw new RefusedSettingError(`${key}=${withoutUserInfo(value(key) ?? '')}: ${(error as Error).message}`);
  }
}

function formOf({ jaasOptions, value }: OAuthOptions): { body: string; authorization: string } {
  const setting = (key: string, option: string): string =>
    (value(key) ?? jaasOptions.get(option) ?? '').trim();
  const id = setting('sasl.oauthbearer.client.credentials.client.id', 'clientId');
  const secret = setting('sasl.oauthbearer.client.credentials.client.secret', 'clientSecret');
  const scope = setting('sasl.oauthbearer.scope', 'scope');
  if (id === '' || secret === '')
    throw new Error('the JAAS line needs clientId and clientSecret; signed assertions are not supported');
  return {
    body: `grant_type=client_credentials${scope && `&scope=${encodeURIComponent(scope)}`}`,
    authorization: `Basic ${Buffer.from(`${id}:${secret}`).toString('base64')}`,
  };
}

/** @throws Error  if the first token is unusable. */
function tokenForEachLogin(token: () => string, subjectClaim: string): LoginSource {
  loginWithToken(token(), subjectClaim);
  return {
    current() {
      try {
        return loginWithToken(token(), subjectClaim);
      } catch (error) {
        return new Error(`this broker has no OAUTHBEARER token: ${(error as Error).message}`);
      }
    },
  };
}

function unsecuredLogin({ host, jaasOptions, listenerName, value }: OAuthOptions): LoginSource {
  const claims: Record<string, unknown> = {};
  for (const [option, text] of jaasOptions) {
    const [, type, name = ''] = /^unsecuredLogin(String|Number|List)Claim_(.+)$/.exec(option) ?? [];
    // The first character of a list is its separator.
    if (type === 'List') claims[name] = text.slice(1).split(text.charAt(0));
    else if (type !== undefined) claims[name] = type === 'Number' ? Number(text) : text;
  }
  const subjectClaim = jaasOptions.get('unsecuredLoginPrincipalClaimName')?.trim() || 'sub';
  // Many files have such a claim only as a placeholder, beside a validator that would reject the token.
  if (!acceptsUnsecured(value) || typeof claims[subjectClaim] !== 'string') {
    throw new RefusedSettingError(
      `Listener ${listenerName}: this broker has no token that the others accept; set ${HANDLER_KEY}=${HANDLERS[0]} and ${TOKEN_ENDPOINT.key}`,
    );
  }
  const lifetimeOption = 'unsecuredLoginLifetimeSeconds';
  const lifetimeSeconds = wholeNumber(lifetimeOption, jaasOptions.get(lifetimeOption) ?? '3600');
  return tokenForEachLogin(() => {
    const { UnsecuredJWT } = jose();
    // Without "iat", a receiver whose clock is behind accepts the token too.
    return new UnsecuredJWT({ ...claims, exp: host.brokerTime.nowMs() / 1_000 + lifetimeSeconds }).encode();
  }, subjectClaim);
}
