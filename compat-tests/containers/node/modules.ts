import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { certificatePath, certificateText } from '../../../tests/support/certificates';
import { runOk } from '../../process';
import type { Report } from '../../report';
import { cacheFolder, sourceFolder } from '../../suite';
import { roundTrip } from '../round-trip';

interface StartedContainer {
  getHost(): string;
  getMappedPort(port: number): number;
  stop(): Promise<unknown>;
}

interface KafkaContainer {
  withExposedPorts(port: number): KafkaContainer;
  withKraft(): KafkaContainer;
  withSaslSslListener(options: object): KafkaContainer;
  start(): Promise<StartedContainer>;
}

interface Testcontainers {
  readonly KafkaContainer: new (image: string) => KafkaContainer;
}

const name = 'containers/node';

/** Installs the packages of package-lock.json, once per version of that file. */
export async function installModules(): Promise<void> {
  const home = cacheFolder(name);
  const wanted = readFileSync(join(sourceFolder(name), 'package-lock.json'), 'utf8');
  const mark = join(home, 'installed.txt');
  if (existsSync(mark) && readFileSync(mark, 'utf8') === wanted) return;
  for (const file of ['package.json', 'package-lock.json'])
    copyFileSync(join(sourceFolder(name), file), join(home, file));
  await runOk('npm', ['ci', '--ignore-scripts', '--silent'], { cwd: home, timeoutMs: 300_000 });
  writeFileSync(mark, wanted);
}

export async function tryModules(image: string, report: Report): Promise<void> {
  // The packages lie outside of the project, so they cannot be imported.
  const load = createRequire(join(cacheFolder(name), 'package.json'));
  const { KafkaContainer } = load('@testcontainers/kafka') as Testcontainers;
  const serves = async (container: KafkaContainer): Promise<void> => {
    // Some versions of podman say that a port of the image which is not published were, and the module waits for it.
    const started = await container.withExposedPorts(9092).start();
    try {
      await roundTrip(`${started.getHost()}:${started.getMappedPort(9093)}`);
    } finally {
      await started.stop();
    }
  };
  await report.case('Node: KafkaContainer, with its ZooKeeper', () => serves(new KafkaContainer(image)));
  await report.case('Node: KafkaContainer, without ZooKeeper', () =>
    serves(new KafkaContainer(image).withKraft()),
  );
  const logsIn = async (container: KafkaContainer): Promise<void> => {
    const [port, passphrase] = [9096, 'store-secret'];
    const store = join(cacheFolder(name), 'broker.p12');
    const made = ['-in', certificatePath('broker'), '-out', store, '-passout', `pass:${passphrase}`];
    await runOk('openssl', ['pkcs12', '-export', ...made]);
    const started = await container
      .withSaslSslListener({
        port,
        sasl: { mechanism: 'SCRAM-SHA-512', user: { name: 'app', password: 'app-secret' } },
        keystore: { content: readFileSync(store), passphrase },
      })
      .withExposedPorts(9092)
      .start();
    try {
      await roundTrip(`${started.getHost()}:${started.getMappedPort(port)}`, 1, {
        ssl: { ca: certificateText('ca') },
        sasl: { mechanism: 'scram-sha-512', username: 'app', password: 'app-secret' },
      });
    } finally {
      await started.stop();
    }
  };
  await report.case('Node: SASL, with its ZooKeeper', () => logsIn(new KafkaContainer(image)));
  await report.case('Node: SASL, without ZooKeeper', () => logsIn(new KafkaContainer(image).withKraft()));
}
