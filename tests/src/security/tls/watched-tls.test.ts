import { createPrivateKey, X509Certificate } from 'node:crypto';
import { loadBrokerConfig } from '../../../../src/config/broker-config';
import type { OwnersFiles } from '../../../../src/host/host';
import { decodeStore, type EncodedStore } from '../../../../src/security/tls/stores';
import { TlsListeners } from '../../../../src/security/tls/tls-listeners';
import { certificateText } from '../../../support/certificates';
import { lineLogger } from '../../../support/fixtures';

const variable = (file: string): string => `\${dir:/tls:${file}}`;

/** Two listeners whose key and certificate are in a mounted folder. The test decides when the thread responds. */
function mounted(isEncrypted: boolean) {
  const contents = new Map<string, string>();
  const watchers = new Set<() => void>();
  const jobs: ((error?: Error) => void)[] = [];
  const lines: string[] = [];
  const notify = (): void => {
    for (const changed of [...watchers]) changed();
  };
  const install = (name: string): void => {
    const encryption = isEncrypted ? { cipher: 'aes-128-cbc', passphrase: name } : {};
    const key = createPrivateKey(certificateText(name)).export({
      type: 'pkcs8',
      format: 'pem',
      ...encryption,
    });
    contents.set('/tls/tls.key', String(key)).set('/tls/password', name);
    contents.set('/tls/tls.crt', new X509Certificate(certificateText(name)).toString());
    notify();
  };
  const files: OwnersFiles = {
    read(path) {
      if (!contents.has(path)) throw new Error('ENOENT');
      return Buffer.from(contents.get(path)!);
    },
    watch(_path, changed) {
      watchers.add(changed);
      return () => watchers.delete(changed);
    },
    decodeOnThread: (store, done) =>
      jobs.push((error) => done(error ?? null, decodeStore(store as EncodedStore))),
  };
  install('broker');
  const overrides = new Map(
    Object.entries({
      listeners: 'ONE://:9093,TWO://:9094',
      'listener.security.protocol.map': 'ONE:SSL,TWO:SSL',
      'config.providers': 'dir',
      'config.providers.dir.class': 'org.apache.kafka.common.config.provider.DirectoryConfigProvider',
      'ssl.key.password': variable('password'),
      'ssl.keystore.key': variable('tls.key'),
      'listener.name.one.ssl.keystore.certificate.chain': variable('tls.crt'),
      'listener.name.two.ssl.keystore.certificate.chain': variable('tls.crt'),
    }),
  );
  const sources = { variable: () => undefined, file: (path: string) => contents.get(path)! };
  const config = loadBrokerConfig({ file: null, overrides, sources }).config!;
  const tls = new TlsListeners({ config, files, logger: lineLogger(lines) });
  for (const listener of config.listeners)
    tls.onBound(listener, { ...listener, replaceTls() {}, close() {} });
  const serves = (name: string): boolean =>
    config.listeners.every((listener) =>
      certificateText(name).startsWith(tls.settingsOf(listener)!.own!.key),
    );
  return { config, contents, install, jobs, lines, notify, serves, tls };
}

test('the files behind variables are renewed, and their values outlive them', () => {
  const { contents, install, jobs, lines, notify, serves } = mounted(false);
  install('alice');
  expect([serves('alice'), jobs.length]).toEqual([true, 0]);
  contents.clear();
  notify();
  expect([serves('alice'), lines.length]).toEqual([true, 2]);
  install('bob');
  expect(serves('bob')).toBe(true);
});

test('a store is decrypted once for all listeners, on the thread', () => {
  const { install, jobs, serves, tls } = mounted(true);
  tls.reload();
  expect(jobs).toHaveLength(0);
  install('alice');
  expect(serves('broker')).toBe(true);
  jobs[0]!();
  tls.reload();
  expect([serves('alice'), jobs.length]).toEqual([true, 1]);
});

test('a later renewal supersedes one that is still being decrypted', () => {
  const { config, install, jobs, serves, tls } = mounted(true);
  const done = jest.fn();
  install('alice');
  tls.reload(config, done);
  install('bob');
  expect(jobs).toHaveLength(1);
  jobs[0]!();
  expect([serves('broker'), done.mock.calls.length]).toEqual([true, 0]);
  jobs[1]!();
  expect([serves('bob'), done.mock.calls.length]).toEqual([true, 1]);
});

test('a failure of the thread is logged and not remembered, and a closed listener adopts nothing', () => {
  const { install, jobs, lines, serves, tls } = mounted(true);
  install('alice');
  jobs[0]!(new Error('out of memory'));
  expect(lines[0]).toContain('the thread that decrypts it has failed: out of memory');
  tls.reload();
  tls.close();
  jobs[1]!();
  expect(serves('broker')).toBe(true);
});
