/** The brokers of the setup `traffic`. They have a second listener with TLS, and start a compaction at once. */
import { certificatePath } from '../support/certificates';
import { freePorts } from '../support/ports';
import { type Brokers, startFloor, startOurs } from './brokers';
import { startKafka } from './kafka';

type Ports = readonly [plaintext: number, controller: number, tls: number];

function settingsOf([plaintext, controller, tls]: Ports): readonly string[] {
  const listeners = `PLAINTEXT://127.0.0.1:${plaintext},SSL://127.0.0.1:${tls}`;
  return [
    `listeners=${listeners},CONTROLLER://127.0.0.1:${controller}`,
    `advertised.listeners=${listeners}`,
    'controller.listener.names=CONTROLLER',
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT',
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${certificatePath('broker')}`,
    'log.cleaner.backoff.ms=100',
    'log.initial.task.delay.ms=500',
  ];
}

async function withTls(start: (ports: Ports) => Promise<Brokers>): Promise<Brokers> {
  const [plaintext, controller, tls] = await freePorts(3);
  return Object.assign(await start([plaintext!, controller!, tls!]), { tlsAddress: `127.0.0.1:${tls}` });
}

export const startOursForTraffic = (data: string, overrides: readonly string[], program?: string) =>
  withTls((ports) => startOurs(data, 1, [...overrides, ...settingsOf(ports)], program, ports.slice(0, 2)));

export const startKafkaForTraffic = (overrides: readonly string[]) =>
  withTls((ports) => startKafka('kafka-traffic', 1, [...overrides, ...settingsOf(ports)], ports.slice(0, 2)));

export const startFloorForTraffic = () => withTls(([, , tls]) => startFloor(tls));
