import { X509Certificate } from 'node:crypto';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import type { BrokerServices } from '../../../../src/handlers/handler';
import { ListenerSecurity } from '../../../../src/security/listeners/listener-security';
import { certificateFamilies } from '../../../../src/services/admin/metrics/certificate-metrics';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { certificateText } from '../../../support/certificates';
import { lineLogger } from '../../../support/fixtures';
import { elapse } from '../../../support/memory-client';

const DAY_MS = 86_400_000;
const expiryOf = (name: string): number => Date.parse(new X509Certificate(certificateText(name)).validTo);

const configWith = (name: string) =>
  defaultBrokerConfig({
    listeners: 'SSL://:9093',
    'ssl.keystore.type': 'PEM',
    'ssl.truststore.type': 'PEM',
    'ssl.keystore.key': certificateText(name),
    'ssl.keystore.certificate.chain': certificateText(name),
    'ssl.truststore.certificates': certificateText('ca'),
  });

function started(name: string) {
  const world = createWorld(1);
  const { host } = new SimulatedMachine(world, { address: '10.0.0.1' });
  const lines: string[] = [];
  let nowMs = 0;
  const security = new ListenerSecurity({
    config: configWith(name),
    host: { ...host, brokerTime: { ...host.brokerTime, nowMs: () => nowMs } },
    logger: lineLogger(lines),
    credentialOf: () => undefined,
  });
  security.warnings.start();
  /** The warnings at this many days after the expiry. */
  const warningsAt = async (days: number): Promise<string> => {
    nowMs = expiryOf(name) + days * DAY_MS;
    await elapse(world, 10_000, 5_000);
    return lines
      .splice(0)
      .flatMap((line) => /the (\w+) store of listener SSL (\w+)/.exec(line)?.slice(1).join(' ') ?? [])
      .join(', ');
  };
  return { lines, security, warningsAt };
}

test('a certificate is reported daily from 28 days before it expires, and at once when it has', async () => {
  const { security, warningsAt } = started('broker');
  expect(await warningsAt(-28.1)).toBe('');
  expect(await warningsAt(-27.9)).toBe('key expires, trust expires');
  expect(await warningsAt(-27)).toBe('');
  expect(await warningsAt(-26.8)).toBe('key expires, trust expires');
  expect(await warningsAt(-0.1)).toBe('key expires, trust expires');
  expect(await warningsAt(0.1)).toBe('key expired, trust expired');
  expect(await warningsAt(29)).toBe('key expired');
  security.close();
  expect(await warningsAt(31)).toBe('');
});

test('the warning and the metric follow a replaced certificate', async () => {
  const { security, warningsAt } = started('chain/expired');
  const samples = () => [...certificateFamilies({ security } as BrokerServices)][0]!.samples;
  expect(await warningsAt(1)).toBe('key expired');
  expect(samples()).toMatchObject([{ value: expiryOf('chain/expired') / 1000 }, {}]);
  security.tls.reload(configWith('alice'));
  expect(await warningsAt(3)).toBe('');
  expect(samples()).toMatchObject([
    { labels: { listener: 'SSL', store: 'key', subject: 'CN=alice' }, value: expiryOf('alice') / 1000 },
    { labels: { store: 'trust' }, value: expiryOf('ca') / 1000 },
  ]);
});

test.each([
  ['chain/expired', 'expired at', 'broker'],
  ['chain/carol', 'will be used when it becomes valid', 'chain/carol'],
])('a valid certificate is kept when %s arrives outside its dates', async (name, reason, later) => {
  const { lines, security, warningsAt } = started('broker');
  const { validFrom } = new X509Certificate(certificateText('chain/carol'));
  const days = (Date.parse(validFrom) - 5_000 - expiryOf('broker')) / DAY_MS;
  const expiryInUse = (): number => security.tls.expiries.get('SSL')![0]!.atMs;
  await warningsAt(days);
  security.tls.reload(configWith(name));
  expect(lines.join()).toContain(`keeps its certificates: the new one ${reason}`);
  expect(expiryInUse()).toBe(expiryOf('broker'));
  await warningsAt(days + 1);
  expect(expiryInUse()).toBe(expiryOf(later));
});
