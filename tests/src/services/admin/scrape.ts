/** Reads the metrics page of a process as Prometheus does. */

import type { RunningBroker } from '../../../../src/broker/broker';
import { metrics } from '../../../../src/services/admin/admin';
import { ProcessWatch } from '../../../../src/services/admin/metrics/process-metrics';

export interface ReadSample {
  readonly name: string;
  /** Values as they stand in the text: without their quotes, still escaped. */
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface Scrape {
  readonly samples: readonly ReadSample[];
  readonly types: ReadonlyMap<string, string>;
}

export const scrape = (...brokers: readonly RunningBroker[]): Scrape => readScrape(scrapeText(...brokers));

export function scrapeText(...brokers: readonly RunningBroker[]): string {
  const watch = new ProcessWatch();
  const text = [...metrics({ brokers: () => brokers, process: watch }).body].join('');
  watch.stop();
  return text;
}

export function readScrape(text: string): Scrape {
  const types = new Map([...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => [name!, type!]));
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return { types, samples: lines.map(sampleOf) };
}

function sampleOf(line: string): ReadSample {
  const [, name, labels, value] = /^([a-z0-9_]+)(?:\{(.*)\})? (\S+)$/.exec(line)!;
  const pairs = [...(labels ?? '').matchAll(/([a-z_]+)="((?:[^"\\]|\\.)*)"/g)];
  return {
    name: name!,
    labels: Object.fromEntries(pairs.map(([, key, text]) => [key, text])),
    value: Number(value),
  };
}

/** As `sum(name{...})`, with labels that must be equal; `''` for a label that is not there. */
export function sumOf(
  scrapes: readonly Scrape[],
  name: string,
  selected: Readonly<Record<string, string>> = {},
): number {
  let sum = 0;
  for (const { samples } of scrapes) {
    for (const sample of samples) {
      if (sample.name !== name) continue;
      if (Object.entries(selected).every(([key, value]) => (sample.labels[key] ?? '') === value))
        sum += sample.value;
    }
  }
  return sum;
}
