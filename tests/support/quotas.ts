/** Sets and describes quotas as clients do. */
import {
  AlterClientQuotasRequest,
  AlterClientQuotasResponse,
  DescribeClientQuotasRequest,
  DescribeClientQuotasResponse,
} from '../../protocol';
import { PersistentMap } from '../../src/metadata/persistent-map';
import { entityKey, entityOf, namesOf, type QuotaEntity, type QuotaImage } from '../../src/quotas/entity';
import type { SimulatedBroker } from './simulated-broker';

export interface SetQuotas {
  readonly entity: QuotaEntity;
  /** null removes a quota. */
  readonly values: Readonly<Record<string, number | null>>;
}

/** Returns the code and the text of each result. */
export async function setQuotas(
  { request }: Pick<SimulatedBroker, 'request'>,
  entries: readonly SetQuotas[],
  { validateOnly = false, version = 1 } = {},
): Promise<string[]> {
  const response = await request(AlterClientQuotasRequest, AlterClientQuotasResponse, version, {
    entries: entries.map(({ entity, values }) => ({
      entity: namesOf(entity),
      ops: Object.entries(values).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
    })),
    validateOnly,
  });
  return response.entries.map(({ errorCode, errorMessage }) => `${errorCode} ${errorMessage}`);
}

type Components = readonly (readonly [type: string, matchType: number, match: string | null])[];

export async function describeQuotas(
  { request }: Pick<SimulatedBroker, 'request'>,
  components: Components = [],
  { strict = false, version = 1 } = {},
) {
  const response = await request(DescribeClientQuotasRequest, DescribeClientQuotasResponse, version, {
    components: components.map(([entityType, matchType, match]) => ({ entityType, matchType, match })),
    strict,
  });
  if (response.errorCode !== 0) return `${response.errorCode} ${response.errorMessage}`;
  return response.entries!.map(({ entity, values }) => ({
    entity: entityOf(entity),
    values: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }));
}

/** `base` with these quotas added or replaced. */
export function quotaTable(
  all: readonly (readonly [entity: QuotaEntity, name: string, value: number])[],
  base = PersistentMap.empty<QuotaImage>(),
): PersistentMap<QuotaImage> {
  const edit = base.edit();
  for (const [entity, name, value] of all)
    edit.set(entityKey(entity), { entity, values: new Map([[name, value]]) });
  return edit.done();
}
