/** Derives a client's security settings from those of a broker, for commands that run beside it. */
import { readFileSync } from 'node:fs';
import type { Address } from '../../client/connection';
import { type Account, loginMechanisms } from '../../client/security';
import { brokerKeys } from '../../config/broker-config';
import { listElements } from '../../config/keys';
import { listenerKey, listenerValue } from '../../config/listener-keys';
import { parseListeners } from '../../config/listeners';
import { readProperties } from '../../config/properties';
import { fillVariables } from '../../config/variables';
import { parseJaasFile, parseJaasLine } from '../../security/sasl/jaas';
import { decodeText } from '../../text/encoding';

interface Config {
  value(key: string): string | null;
}

export interface BrokerAccess {
  readonly settings: ReadonlyMap<string, string>;
  readonly account: Account | null;
}

const TRUST_KEYS: readonly string[] = [
  'ssl.truststore.location',
  'ssl.truststore.certificates',
  'ssl.truststore.password',
  'ssl.endpoint.identification.algorithm',
];
const IDENTITY_KEYS: readonly string[] = [
  'ssl.keystore.location',
  'ssl.keystore.key',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.password',
  'ssl.key.password',
];

/**
 * Returns null unless all addresses are one listener of this broker or its voters, so that no other cluster gets the
 * credentials.
 *
 * @throws if a file cannot be read, or a variable cannot be resolved.
 */
export function brokerAccess(path: string, bootstrap: readonly Address[]): BrokerAccess | null {
  const filled = fillVariables(readProperties(readFileSync(path)).values, {
    variable: (name) => process.env[name],
    file: (name) => decodeText(readFileSync(name), 'replace'),
  });
  const config: Config = { value: (key) => filled.settings.get(key) ?? null };
  const { advertised, advertisedControllers, controllers, listeners } = parseListeners(
    (key) => config.value(key) ?? brokerKeys.get(key)?.defaultValue ?? null,
  );
  const hosts = [
    ...[...listeners, ...advertisedControllers].map(({ host }) => host),
    ...listElements(config.value('controller.quorum.voters') ?? '').map((voter) =>
      voter.replace(/^\d+@\[?|\]?:\d+$/g, ''),
    ),
    'localhost',
  ];
  // An advertised host may be a gateway, whose other ports lead to other clusters.
  const isOwn = ({ host, port }: Address): boolean =>
    hosts.includes(host) || (advertised ?? []).some((one) => one.host === host && one.port === port);
  const listener = listeners.find((one) =>
    bootstrap.every((address) => address.port === one.port && isOwn(address)),
  );
  if (listener === undefined) return null;
  if (filled.problems.length > 0) throw new Error(filled.problems[0]);
  const { name, securityProtocol } = listener;
  const settings = new Map([['security.protocol', securityProtocol]]);
  // A certificate that is only for servers would be rejected where none is needed.
  const clientAuth =
    securityProtocol === 'SSL'
      ? listenerValue(config, name, 'ssl.client.auth')
      : config.value(listenerKey(name, 'ssl.client.auth'));
  const tlsKeys = clientAuth?.trim() === 'required' ? [...TRUST_KEYS, ...IDENTITY_KEYS] : TRUST_KEYS;
  for (const key of securityProtocol.endsWith('SSL') ? tlsKeys : []) {
    const value = listenerValue(config, name, key);
    if (value !== null) settings.set(key, value);
  }
  if (!securityProtocol.startsWith('SASL')) return { settings, account: null };
  const enabled = listElements(listenerValue(config, name, 'sasl.enabled.mechanisms') ?? '');
  for (const source of [listener, ...controllers]) {
    const losesTls = source.securityProtocol.endsWith('SSL') && !securityProtocol.endsWith('SSL');
    for (const mechanism of loginMechanisms.filter((one) => enabled.includes(one))) {
      if (losesTls && mechanism === 'PLAIN') continue;
      const account = accountOf(config, source.name, mechanism);
      if (account !== null) return { settings: settings.set('sasl.mechanism', mechanism), account };
    }
  }
  return { settings, account: null };
}

/** The user with which the broker itself would log in at a listener. */
function accountOf(config: Config, listenerName: string, mechanism: string): Account | null {
  const line = config.value(listenerKey(listenerName, `${mechanism.toLowerCase()}.sasl.jaas.config`));
  const path = config.value('java.security.auth.login.config')?.trim();
  const sections = line === null && path ? parseJaasFile(readFileSync(path)) : null;
  const modules =
    line === null
      ? (sections?.get(`${listenerName.toLowerCase()}.KafkaServer`) ?? sections?.get('KafkaServer'))
      : [parseJaasLine(line)];
  const suffix = mechanism === 'PLAIN' ? '.PlainLoginModule' : '.ScramLoginModule';
  const options = modules?.find(({ module }) => module.endsWith(suffix))?.options;
  const [user, password] = [options?.get('username'), options?.get('password')];
  return user === undefined || password === undefined ? null : { user, password };
}
