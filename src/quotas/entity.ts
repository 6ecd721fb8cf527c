/** Quota entities: the users, client ids and addresses that a quota applies to (KIP-546). */

/** In the order in which Kafka lists them. */
export const entityTypes = ['client-id', 'user', 'ip'] as const;
export type EntityType = (typeof entityTypes)[number];

/** A name for each entity type of the quota; null is the default entity, for all names without their own quota. */
export type QuotaEntity = { readonly [Type in EntityType]?: string | null | undefined };

/** The quotas of one entity; never empty. */
export interface QuotaImage {
  readonly entity: QuotaEntity;
  /** By name, such as `producer_byte_rate`. */
  readonly values: ReadonlyMap<string, number>;
}

/** @returns  The unknown entity type, if there is one. If a type appears twice, the last name wins. */
export function entityOf(
  names: readonly { readonly entityType: string; readonly entityName: string | null }[],
): QuotaEntity | string {
  const entity: { [Type in EntityType]?: string | null } = {};
  for (const { entityName, entityType } of names) {
    const type = entityTypes.find((one) => one === entityType);
    if (type === undefined) return entityType;
    entity[type] = entityName;
  }
  return entity;
}

export const namesOf = (entity: QuotaEntity): { entityType: EntityType; entityName: string | null }[] =>
  entityTypes.flatMap((entityType) => {
    const entityName = entity[entityType];
    return entityName === undefined ? [] : [{ entityType, entityName }];
  });

/** A key that is unique per entity, whatever characters the names contain. */
export function entityKey(entity: QuotaEntity): string {
  let key = '';
  for (const type of entityTypes) {
    const name = entity[type];
    if (name === undefined) continue;
    key += name === null ? `${type} default;` : `${type} ${name.length} ${name};`;
  }
  return key;
}
