/**
 * The Prometheus text format, version 0.0.4, made in pieces so that the event loop is never blocked for long.
 */

export const EXPOSITION_CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

export type Labels = Readonly<Record<string, string | number>>;

export interface Sample {
  /** Follows the name of a histogram: `_bucket`, `_sum` or `_count`. */
  readonly suffix?: string;
  /** May be text preformatted by `labelText`, for labels that many metrics share. */
  readonly labels?: Labels | string | undefined;
  readonly value: number;
}

export interface Family {
  readonly name: string;
  readonly help: string;
  /** `untyped` as the JMX exporter writes it for counters whose names do not end in `_total`. */
  readonly type: 'gauge' | 'counter' | 'histogram' | 'untyped';
  /**
   * Iterated once; may be long. null marks an item that was visited but has no sample, so that a long scan is
   * split into pieces too.
   */
  readonly samples: Iterable<Sample | null>;
}

/** Includes visited items without a sample. One piece takes about a third of a millisecond. */
const SAMPLES_PER_PIECE = 500;

/**
 * Returns the text in pieces. State may change between two pieces, so a scrape is not a consistent snapshot.
 */
export function* expositionOf(
  families: Iterable<Family>,
  samplesPerPiece = SAMPLES_PER_PIECE,
): Generator<string> {
  let piece = '';
  let count = 0;
  for (const { name, help, type, samples } of families) {
    piece += `# HELP ${name} ${escapeHelp(help)}\n# TYPE ${name} ${type}\n`;
    for (const sample of samples) {
      if (sample !== null) {
        const { labels, suffix = '', value } = sample;
        const text = typeof labels === 'object' ? labelText(labels) : (labels ?? '');
        piece += `${name}${suffix}${text} ${numberText(value)}\n`;
      }
      if (++count < samplesPerPiece) continue;
      yield piece;
      piece = '';
      count = 0;
    }
  }
  if (piece !== '') yield piece;
}

/** Formats labels for a sample line; '' for none. */
export function labelText(labels: Labels): string {
  let text = '';
  for (const name in labels) text += `${text === '' ? '{' : ','}${name}="${escapeLabel(labels[name]!)}"`;
  return text === '' ? '' : `${text}}`;
}

function escapeLabel(value: string | number): string {
  if (typeof value === 'number') return String(value);
  if (!/["\\\n]/.test(value)) return value;
  return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

function escapeHelp(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');
}

function numberText(value: number): string {
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
}

/** A family of one sample. */
export function single(name: string, type: Family['type'], help: string, value: number): Family {
  return { name, type, help, samples: [{ value }] };
}
