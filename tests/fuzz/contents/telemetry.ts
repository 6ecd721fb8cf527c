/** The payload of PushTelemetry. What is kept must stay within its limit, and give valid text for Prometheus. */
import assert from 'node:assert';
import { decodeClientMetrics } from '../../../protocol';
import { clientMetricFamilies } from '../../../src/services/admin/metrics/client-metrics';
import { expositionOf } from '../../../src/services/admin/metrics/exposition';
import { ClientMetrics } from '../../../src/telemetry/client-metrics/client-metrics';
import { createWorld, SimulatedMachine } from '../../sim/host';
import type { SeededRandom } from '../../sim/random';
import { expositionProblems } from '../../support/exposition';
import { gauge, message, metricsData, sum } from '../../support/telemetry';
import { mutate } from '../mutate';
import type { FuzzTarget } from './target';

const SIZE_BYTES_MAX = 32_768;
const NAMES = [
  'a.b',
  'a_b',
  'org.apache.kafka.a-b',
  '',
  '1st',
  '__name__',
  '__proto__',
  'le',
  'client.id',
  '\xe9',
];
const TEXTS = [...NAMES, '"', '\\', '\n', '\r', '\0', '"} 1\nup{a="', '\u{1f600}'];
const VALUES = [0, -0, 1.5, -1, 1e308, 5e-324, Number.NaN, Number.POSITIVE_INFINITY];

const several = <T>(random: SeededRandom, bound: number, one: () => T): T[] =>
  Array.from({ length: random.below(bound) }, one);

function attributes(random: SeededRandom): Record<string, string> {
  const text = (): string => (random.chance(0.002) ? 'x'.repeat(random.below(20_000)) : random.pick(TEXTS));
  return Object.fromEntries(several(random, 4, () => [text(), text()]));
}

function metric(random: SeededRandom): Buffer {
  const name = random.pick(TEXTS);
  if (random.chance(0.002)) {
    const emptyPoints = Buffer.alloc(2 * random.below(20_000), Buffer.of(0x0a, 0));
    return message(2, message(1, Buffer.from(name)), message(5, emptyPoints));
  }
  if (random.chance(0.7)) return gauge(name, random.pick(VALUES), attributes(random));
  return sum(name, random.pick([0n, 7n, -1n, 2n ** 63n - 1n]), random.chance(0.5) ? 'total' : 'delta');
}

export function createTarget(): FuzzTarget<Buffer> {
  const { host } = new SimulatedMachine(createWorld(1));
  const client = { instanceId: 'i', connectionId: 1, properties: new Map([['client_id', 'fuzz']]) };
  return {
    generate(random) {
      const valid = metricsData(
        attributes(random),
        several(random, 6, () => metric(random)),
      );
      return random.chance(0.4) ? valid : mutate(random, valid, metric(random));
    },
    run(payload) {
      const clientMetrics = new ClientMetrics({ clientSizeBytesMax: SIZE_BYTES_MAX, sizeBytesMax: 2 ** 20 });
      clientMetrics.subscribe(client, { metrics: ['*'], intervalMs: 1_000 }, host.brokerTime.elapsedMs());
      let isMalformed = false;
      try {
        clientMetrics.take('i', decodeClientMetrics(payload));
      } catch (error) {
        if ((error as { readonly code?: unknown }).code !== 'CLIENT_METRICS_FORMAT') throw error;
        isMalformed = true;
      }
      assert(clientMetrics.sizeBytes <= SIZE_BYTES_MAX);
      const text = [...expositionOf(clientMetricFamilies([{ clientMetrics, host }]))].join('');
      assert.deepStrictEqual(expositionProblems(text), []);
      return isMalformed ? 'malformed' : text.includes('\nkafka_client_') ? 'accepted' : 'rejected';
    },
  };
}
