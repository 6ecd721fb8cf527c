/** Controller operation on the quotas of clients (KIP-546). */
import { ErrorCode } from '../../../protocol';
import { entityKey, type QuotaEntity } from '../../quotas/entity';
import { type ApiError, refused } from '../api-error';
import type { MetadataRecord } from '../records';
import type { AlteredQuotas, Result } from '../types';
import type { ControllerOutcome, ControllerState } from './state';

/** Whether a quota may have a fraction. */
const ofClients: ReadonlyMap<string, boolean> = new Map([
  ['producer_byte_rate', false],
  ['consumer_byte_rate', false],
  ['request_percentage', true],
  ['controller_mutation_rate', true],
]);
const ofAddresses: ReadonlyMap<string, boolean> = new Map([['connection_creation_rate', false]]);
const INT_MAX = 2 ** 31 - 1;
const LONG_MAX = 2 ** 63;

/** Each entity succeeds or fails as a whole, and may appear only once. */
export function alterQuotas(
  { image }: Pick<ControllerState, 'image'>,
  { quotas, validateOnly }: { readonly quotas: readonly AlteredQuotas[]; readonly validateOnly: boolean },
): ControllerOutcome<readonly Result[]> {
  const counts = new Map<string, number>();
  for (const { entity } of quotas) {
    const key = entityKey(entity);
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const records: MetadataRecord[] = [];
  const response = quotas.map((altered): Result => {
    const key = entityKey(altered.entity);
    const problem =
      counts.get(key) === 1 ? problemOf(altered) : invalid('An entity appears more than once in the request');
    if (problem !== null) return problem;
    const present = image.quotas.get(key)?.values;
    for (const { name, value } of altered.changes) {
      if ((present?.get(name) ?? null) !== value)
        records.push({ kind: 'quota', entity: altered.entity, name, value });
    }
    return { errorCode: ErrorCode.NONE, errorMessage: null };
  });
  return { records: validateOnly ? [] : records, response };
}

const invalid = (reason: string): ApiError => refused(ErrorCode.INVALID_REQUEST, reason);

function problemOf({ changes, entity }: AlteredQuotas): ApiError | null {
  const known = valuesOf(entity);
  if ('errorCode' in known) return known;
  const names = new Set<string>();
  for (const { name, value } of changes) {
    if (names.has(name)) return invalid(`Duplicate quota key ${name}`);
    names.add(name);
    if (value === null) continue;
    const mayBeFraction = known.get(name);
    if (mayBeFraction === undefined) return invalid(`Invalid configuration key ${name}`);
    if (!(value > 0)) return invalid(`Quota ${name} must be greater than 0`);
    if (mayBeFraction) continue;
    const [type, most] = known === ofAddresses ? ['an INT', INT_MAX] : ['a LONG', LONG_MAX];
    if (value > most) return invalid(`Proposed value for ${name} is too large for ${type}.`);
    if (value % 1 > 1e-6) return invalid(`${name} cannot be a fractional value.`);
  }
  return null;
}

/** The quotas that an entity can have. */
function valuesOf(entity: QuotaEntity): ReadonlyMap<string, boolean> | ApiError {
  const named = Object.entries(entity).filter(([, name]) => name !== undefined);
  if (named.length === 0) return invalid('Invalid empty client quota entity');
  const empty = named.find(([, name]) => name === '');
  if (empty !== undefined) return invalid(`Empty ${empty[0]} not supported`);
  if (entity.ip === undefined) return ofClients;
  if (named.length === 1) return ofAddresses;
  return invalid('Invalid quota entity combination, IP entity should not be combined with User or ClientId');
}
