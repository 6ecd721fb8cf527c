/** The values of topic and broker settings, as people type and read them. */

import { durationMs } from '../../../../text/duration';
import { recordLossOf } from '../../../../text/record-loss';
import { ApiError } from './failure';
import { bytes, duration } from './format';

const isDuration = (name: string): boolean => name.endsWith('.ms');
const isSize = (name: string): boolean => /\.bytes(?:\.|$)|byte_rate$/.test(name);

/** A duration or size in larger units, or the empty string. */
export function readable({ name, value }: { name: string; value: string | null }): string {
  const number = Number(value);
  if (!/\.(?:ms|bytes)$/.test(name)) return '';
  if (number === -1 || number > Number.MAX_SAFE_INTEGER) return 'no limit';
  if (!(number > 0)) return '';
  return isDuration(name) ? duration(number) : bytes(number);
}

export function unitHint(name: string): string {
  if (isDuration(name)) return 'Milliseconds, or a duration such as 7d';
  return isSize(name) ? 'Bytes, or a size such as 500MB or 1GiB' : '';
}

function sizeBytes(text: string): number | null {
  const [, count, prefix, binary] = /^(\d+(?:\.\d+)?)\s*(?:([kmgt])(i)?)?b$/i.exec(text.trim()) ?? [];
  if (count === undefined) return null;
  const power = prefix === undefined ? 0 : 1 + 'kmgt'.indexOf(prefix.toLowerCase());
  return Math.round(Number(count) * (binary === undefined ? 1000 : 1024) ** power);
}

/** A duration such as `7d` in milliseconds, and a size such as `1GiB` in bytes. Other values stay as they are. */
export function plain(name: string, text: string): string {
  // A word, such as `auto`, is for the broker to judge.
  if (unitHint(name) === '' || /^\s*(?:[+-]?\d+|[a-z]+)\s*$/i.test(text)) return text;
  // Without a unit, `1.000` may mean a thousand.
  const number = !/[a-z]/i.test(text) ? null : isDuration(name) ? durationMs(text) : sizeBytes(text);
  if (number !== null) return `${number}`;
  throw new ApiError('invalid', `${name}: cannot read "${text}". Expected: ${unitHint(name)}.`);
}

/** Reads one `name=value` from each line. */
export function parseSettings(text: string): Record<string, string> {
  const settings = new Map<string, string>();
  for (const line of text.split('\n').filter((each) => each.trim() !== '')) {
    const [, name, value] = /^([^=]+)=(.*)$/.exec(line.trim())?.map((part) => part.trim()) ?? [];
    if (name === undefined) throw new ApiError('invalid', `Write each setting as name=value, not "${line}".`);
    if (settings.has(name)) throw new ApiError('invalid', `${name} is set twice. Keep one of its lines.`);
    settings.set(name, plain(name, value!));
  }
  return Object.fromEntries(settings);
}

const OF_ACCESS = /^(?:max\.connection|(?:advertised\.)?listeners?\b|ssl\.|sasl\.|principal\.|console\.)/;

/**
 * The question to ask before a change that may delete records or lock clients out; null for other changes.
 *
 * @param after  null for the default, which the page does not know.
 */
export function riskOf(name: string, before: string | null, after: string | null): string | null {
  if (after === before) return null;
  if (OF_ACCESS.test(name)) return 'A wrong value can lock out all clients, and this console too.';
  const loss = recordLossOf(name, before, after);
  if (loss === 'limit') {
    const limit = after === null ? 'the default limit' : readable({ name, value: after }) || after;
    return `Data beyond ${limit} will be deleted for good.`;
  }
  if (loss === 'delete') return 'Records beyond the retention limits may be deleted for good.';
  return loss === 'compact' ? 'All but the last record of each key may be deleted for good.' : null;
}

/** The question about the limits of a new topic. Its policy has no records to delete yet, and the broker judges invalid values. */
export function creationRiskOf(settings: Readonly<Record<string, string>>): string | null {
  const risks = Object.entries(settings)
    .filter(([name, value]) => /^\+?\d+$/.test(value) && recordLossOf(name, null, value) === 'limit')
    .map(([name, value]) => riskOf(name, null, value));
  return risks.length === 0 ? null : risks.join(' ');
}
