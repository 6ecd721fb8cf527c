/** The TLS of the `https` listeners of a registry or proxy. */
import type { OwnersFiles, TlsSettings } from '../../../host/host';
import { checkTls } from '../../../host/node/secure-server';
import { explained, readClientTls } from '../../../security/tls/client-settings';
import { type PrincipalRules, parsePrincipalRules } from '../../../security/tls/principal-rules';
import type { CurrentTls } from '../../../security/tls/trial';
import type { Logger } from '../../../telemetry/logger';
import type { Settings } from './settings';

/** The type of a store is detected from its content, and stores are always reloaded. */
const APPLIED_KEY =
  /^ssl\.(?:cipher\.suites|enabled\.protocols|endpoint\.identification\.algorithm|key\.password|keystore\.(?:certificate\.chain|key|location|password|type|reload|watch\.location)|truststore\.(?:certificates|location|password|type))$/;

export function clientCertificatesOf(settings: Settings): TlsSettings['clientCertificates'] {
  const older = settings.boolean('ssl.client.auth', false) ? 'required' : 'none';
  const newer = settings.choice(['ssl.client.authentication'], ['none', 'requested', 'required'], older);
  if (older === 'required' && newer !== older)
    settings.refuse('ssl.client.auth', `it contradicts ${settings.nameOf('ssl.client.authentication')}`);
  return newer;
}

/** The `ssl.*` settings that `readClientTls` takes; they count as read. */
export function takeTlsValues(settings: Settings, prefix = ''): ReadonlyMap<string, string> {
  const all = [...settings.under(prefix)];
  const values = new Map(
    all.filter(
      ([key, value]) => APPLIED_KEY.test(key) || (key === 'ssl.protocol' && /^TLS(?:v1\.[23])?$/.test(value)),
    ),
  );
  settings.markRead([...values.keys()].map((key) => prefix + key));
  // Confluent's default is the empty list.
  if (values.get('ssl.enabled.protocols')?.trim() === '') values.delete('ssl.enabled.protocols');
  return values;
}

/** Reloads the stores when their files change. */
export class ServerTls implements CurrentTls {
  settings: TlsSettings;
  readonly rules: PrincipalRules;
  readonly #watches: readonly (() => void)[];

  /** @throws RefusedSettingError */
  constructor(settings: Settings, files: OwnersFiles, logger: Logger) {
    const values = takeTlsValues(settings);
    const clientCertificates = clientCertificatesOf(settings);
    const read = (): TlsSettings => {
      const tls = { ...readClientTls(values, files), clientCertificates };
      if (tls.own === null) settings.refuse('ssl.keystore.location', 'an https listener needs a certificate');
      // Otherwise anyone with a certificate of a public CA would be admitted.
      if (tls.trusted === null && clientCertificates !== 'none')
        settings.refuse('ssl.truststore.location', 'client certificates need the CAs that sign them');
      explained(settings.nameOf('ssl.keystore.location'), () => checkTls(tls));
      return tls;
    };
    this.settings = read();
    const rulesKey = 'ssl.principal.mapping.rules';
    const rules = settings.text(rulesKey) ?? 'DEFAULT';
    this.rules = explained(settings.nameOf(rulesKey), () => parsePrincipalRules(rules));
    const reload = (): void => {
      try {
        this.settings = read();
        logger.info('The https listeners have new certificates');
      } catch (error) {
        logger.error(`The https listeners keep their certificates: ${(error as Error).message}`);
      }
    };
    const paths = ['ssl.keystore.location', 'ssl.truststore.location'].flatMap(
      (key) => settings.text(key) ?? [],
    );
    this.#watches = [...new Set(paths)].map((path) => files.watch(path, reload));
  }

  close(): void {
    for (const stop of this.#watches) stop();
  }
}
