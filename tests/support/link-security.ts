/** Settings for clusters in which each listener between nodes has its own user, password and authority. */
import { certificatePath } from './certificates';

export type Settings = Record<string, string>;

export const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const;
export const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'OAUTHBEARER', 'SCRAM-SHA-512'] as const;

/** The roles of the nodes 1, 2 and 3. */
export const LAYOUTS = {
  dedicated: ['controller', 'broker', 'broker'],
  mixed: ['broker,controller', 'broker', 'broker'],
  combined: ['broker,controller', 'broker,controller', 'broker,controller'],
} as const;

const UNSECURED_VALIDATOR =
  'org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler';

/** The login of a listener, which accepts no other. */
export function loginOf(
  listener: string,
  mechanism: string,
  user = listener,
  password = `${user}-secret`,
): Settings {
  const account = `username="${user}" password="${password}"`;
  const modules: Settings = {
    PLAIN: `plain.PlainLoginModule required ${account} user_${user}="${password}"`,
    OAUTHBEARER: `oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="${user}" unsecuredLoginStringClaim_scope="${password}" unsecuredValidatorRequiredScope="${password}"`,
  };
  const module = modules[mechanism] ?? `scram.ScramLoginModule required ${account}`;
  return {
    [`listener.name.${listener}.sasl.enabled.mechanisms`]: mechanism,
    ...(mechanism === 'OAUTHBEARER'
      ? { [`listener.name.${listener}.oauthbearer.sasl.server.callback.handler.class`]: UNSECURED_VALIDATOR }
      : {}),
    [`listener.name.${listener}.${mechanism.toLowerCase()}.sasl.jaas.config`]: `org.apache.kafka.common.security.${module};`,
  };
}

/** @param folder  That of the authority in `certificates/`. */
export const mutualTlsOf = (listener: string, folder: '' | 'other/'): Settings => ({
  [`listener.name.${listener}.ssl.keystore.location`]: certificatePath(`${folder}broker`),
  [`listener.name.${listener}.ssl.truststore.location`]: certificatePath(`${folder}ca`),
  [`listener.name.${listener}.ssl.client.auth`]: 'required',
});
