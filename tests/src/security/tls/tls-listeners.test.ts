import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defaultBrokerConfig, withDynamicSettings } from '../../../../src/config/broker-config';
import type { Listener, TlsSettings } from '../../../../src/host/host';
import { TlsListeners } from '../../../../src/security/tls/tls-listeners';
import { certificatePath, certificateText } from '../../../support/certificates';
import { lineLogger } from '../../../support/fixtures';

const directory = mkdtempSync(join(tmpdir(), 'tls-listeners-'));
afterAll(() => rmSync(directory, { recursive: true }));

test('a listener gets the certificates that its files have, and keeps its own while they cannot be read', () => {
  const path = join(directory, 'broker.pem');
  copyFileSync(certificatePath('broker'), path);
  const watched = new Map<string, () => void>();
  const files = {
    read: (name: string) => readFileSync(name),
    watch: (name: string, changed: () => void) => {
      watched.set(name, changed);
      return () => watched.delete(name);
    },
  };
  const lines: string[] = [];
  const config = defaultBrokerConfig({ listeners: 'SSL://:9093', 'ssl.keystore.location': path });
  const tls = new TlsListeners({ config, files, logger: lineLogger(lines) });
  const replaced: TlsSettings[] = [];
  const bound: Listener = { host: '', port: 9093, replaceTls: (next) => replaced.push(next), close() {} };
  tls.onBound(config.listeners[0]!, bound);
  const change = (text: string): void => {
    writeFileSync(path, text);
    watched.get(path)!();
  };
  change(certificateText('broker').slice(0, 2_000));
  change(certificateText('broker'));
  expect(replaced).toHaveLength(0);
  change(certificateText('other/broker'));
  expect(replaced).toHaveLength(1);
  expect(tls.settingsOf(config.listeners[0]!)).toBe(replaced[0]);
  expect(lines.map((line) => line.replace(join(directory, '/'), '/'))).toMatchInlineSnapshot(`
[
  "error Listener SSL keeps its certificates: ssl.keystore.location=/broker.pem: it has no certificate of its private key",
  "info Listener SSL has new certificates",
]
`);
  tls.close();
  expect(watched.size).toBe(0);
});

test('a setting without effect is rejected, unless it is already stored', () => {
  const plain = defaultBrokerConfig();
  const broker = new Map([['listener.name.typo.ssl.keystore.type', 'PEM']]);
  const altered = withDynamicSettings(plain, { broker, cluster: new Map() });
  const files = { read: (name: string) => readFileSync(name), watch: () => () => {} };
  const problems: (string | null)[] = [];
  for (const config of [plain, altered])
    new TlsListeners({ config, files, logger: lineLogger([]) }).check(altered, [], (one) =>
      problems.push(one),
    );
  expect(problems).toEqual([expect.stringContaining('would have no effect'), null]);
});
