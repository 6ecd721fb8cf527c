/** Registers the schemas of seed data. */
import type { Registry } from '../registry/registry';
import type { SchemaInput } from '../registry/schemas';
import { RegistryError } from '../registry/state/errors';
import { normalizeSubject } from '../registry/state/names';

export interface SchemaSeed extends SchemaInput {
  readonly subject: string;
  /** `orders.jsonl:7`, for messages. */
  readonly where: string;
  /** Soft-deleted. Such a seed has an id and a version. */
  readonly isDeleted?: boolean;
}

/** Returns the number of new versions, or the problem with the first seed that the registry rejects. */
export async function seedSchemas(
  registry: Registry,
  seeds: readonly SchemaSeed[],
): Promise<number | string> {
  let count = 0;
  let where = '';
  try {
    for (const seed of seeds) {
      where = seed.where;
      const result = await registerIfMissing(registry, seed);
      if (typeof result === 'string') return `${where}: ${result}`;
      count += Number(result);
    }
    // A version can be deleted only after those that refer to it.
    for (const seed of seeds.filter(({ isDeleted }) => isDeleted).reverse()) {
      where = seed.where;
      const live = await registry.version(seed.subject, seed.version!);
      if (live === null || live.schema.id !== seed.id) continue;
      const { subject, version } = live;
      await registry.write({ kind: 'delete-version', subject, version, isPermanent: false });
    }
    return count;
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    return `${where}: ${error.message}`;
  }
}

/** Returns whether the version is new, or a problem. @throws RegistryError */
async function registerIfMissing(
  registry: Registry,
  { isDeleted, subject, where: _where, ...input }: SchemaSeed,
): Promise<boolean | string> {
  await registry.catchUp();
  const { id, version } = input;
  const stored = version === undefined ? null : registry.state.version(normalizeSubject(subject), version);
  // A look-up also finds similar versions, such as one with more metadata, which must stay separate.
  if (id !== undefined && version !== undefined && (stored?.schema.id ?? id) === id) {
    if (isDeleted === true && stored !== null) return false;
    await registry.register(subject, input, { isImport: true });
    return stored === null || stored.isDeleted;
  }
  const known = await registry.lookUp(subject, { ...input, id: undefined, version: undefined });
  if (known === null) await registry.register(subject, input, { isImport: id !== undefined });
  else if (known.schema.id !== (id ?? known.schema.id))
    return `subject ${subject} already has this schema with id ${known.schema.id}, not ${id}`;
  return known === null;
}
