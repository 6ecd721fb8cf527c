/** TLS of one listener from the `ssl.*` keys, as Kafka reads them. */
import type { BrokerConfig } from '../../config/broker-config';
import { listenerKey, listenerValue } from '../../config/listener-keys';
import type { ListenerConfig } from '../../config/listeners';
import type { OwnersFiles, TlsSettings } from '../../host/host';
import { RefusedSettingError } from '../refused-setting';
import { readAuthorities, readKey, setTo, suitesOf, type Value, versionsOf } from './client-settings';

/** The files that the keys name. When one changes, the settings are to be read again. */
export function tlsFiles(
  config: BrokerConfig,
  listener: Pick<ListenerConfig, 'name' | 'securityProtocol'>,
): readonly string[] {
  return ['ssl.keystore.location', 'ssl.truststore.location'].flatMap((key) => {
    const path = setTo(listenerValue(config, listener.name, key));
    return path === null ? [] : [path];
  });
}

/** @throws RefusedSettingError */
export function readTlsSettings(
  config: BrokerConfig,
  listener: Pick<ListenerConfig, 'name' | 'securityProtocol'>,
  files: Pick<OwnersFiles, 'read'>,
): TlsSettings {
  const value: Value = (key) => setTo(listenerValue(config, listener.name, key));
  const own = readKey(value, files);
  if (own === null) {
    throw new RefusedSettingError(
      `Listener ${listener.name} has TLS, and no certificate: set ssl.keystore.location, or ssl.keystore.key and ssl.keystore.certificate.chain`,
    );
  }
  return {
    own,
    trusted: readAuthorities(value, files),
    versions: versionsOf(value('ssl.enabled.protocols') ?? ''),
    ciphers: suitesOf(value('ssl.cipher.suites') ?? ''),
    clientCertificates: clientCertificatesOf(config, listener),
    checksHostName: value('ssl.endpoint.identification.algorithm') !== null,
  };
}

/** As in Kafka, a listener with SASL asks for certificates only if its own key says so. */
function clientCertificatesOf(
  config: BrokerConfig,
  { name, securityProtocol }: Pick<ListenerConfig, 'name' | 'securityProtocol'>,
) {
  const isOwn = securityProtocol === 'SASL_SSL';
  const key = 'ssl.client.auth';
  const text = isOwn ? config.value(listenerKey(name, key)) : listenerValue(config, name, key);
  return (text?.trim() || 'none') as TlsSettings['clientCertificates'];
}
