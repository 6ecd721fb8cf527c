/** Settings of a broker that wants TLS, and a user with a password: alice has the password `secret`. */
import { certificatePath } from './certificates';

export const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required';

export const securedListener: Readonly<Record<string, string>> = {
  listeners: 'SASL_SSL://127.0.0.1:0',
  'ssl.keystore.location': certificatePath('broker'),
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512',
  'listener.name.sasl_ssl.plain.sasl.jaas.config': `${PLAIN} user_alice="secret";`,
};

/** An authorizer that lets unauthenticated clients do everything, so that they can manage ACLs. */
export const authorizerSettings: Readonly<Record<string, string>> = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
};
