/** Registers the schemas of seed data. */
import type { Registry } from '../registry/registry';
import type { SchemaInput } from '../registry/schemas';
import { RegistryError } from '../registry/state/errors';
import { authorizedSubject } from '../registry/subject-names';

export interface SchemaSeed extends SchemaInput {
  readonly subject: string;
  /** `orders.jsonl:7`, for messages. */
  readonly where: string;
  /** Soft-deleted. Such a seed has an id and a version. */
  readonly isDeleted?: boolean;
}

/** The subject has the schema of a seed, but with another id. */
class IdConflict extends Error {}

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
      if (await registerIfMissing(registry, seed)) count += 1;
    }
    // A version can be deleted only after those that refer to it.
    for (const seed of seeds.filter(({ isDeleted }) => isDeleted).reverse()) {
      where = seed.where;
      const live = registry.findVersion(subjectOf(registry, seed.subject), seed.version!);
      if (live === null || live.schema.id !== seed.id) continue;
      const { subject, version } = live;
      await registry.write({ kind: 'delete-version', subject, version, isPermanent: false });
    }
    return count;
  } catch (error) {
    if (!(error instanceof RegistryError || error instanceof IdConflict)) throw error;
    return `${where}: ${error.message}`;
  }
}

/** Seed data needs no permission. */
const subjectOf = ({ state }: Registry, name: string): string => authorizedSubject(state, name, () => {});

/** Returns whether the version is new. @throws RegistryError, IdConflict */
async function registerIfMissing(
  registry: Registry,
  { isDeleted, subject: name, where: _where, ...input }: SchemaSeed,
): Promise<boolean> {
  await registry.catchUp();
  const subject = subjectOf(registry, name);
  const { id, version } = input;
  if (id === undefined || version === undefined) return registerUnlessFound(registry, subject, input);
  const stored = registry.state.version(subject, version);
  const hasOtherSchema = stored !== null && stored.schema.id !== id;
  if (hasOtherSchema) return registerUnlessFound(registry, subject, input);
  // Registering it again would undo its deletion.
  if (isDeleted === true && stored !== null) return false;
  // A look-up would also find similar versions, such as one with more metadata, which must stay separate.
  await registry.register(subject, input, { isImport: true });
  return stored === null || stored.isDeleted;
}

/** Returns false if any version of the subject has the schema already. @throws RegistryError, IdConflict */
async function registerUnlessFound(
  registry: Registry,
  subject: string,
  input: SchemaInput,
): Promise<boolean> {
  const { id } = input;
  const known = await registry.lookUp(subject, { ...input, id: undefined, version: undefined });
  if (known === null) {
    await registry.register(subject, input, { isImport: id !== undefined });
    return true;
  }
  if (id !== undefined && known.schema.id !== id)
    throw new IdConflict(`subject ${subject} already has this schema with id ${known.schema.id}, not ${id}`);
  return false;
}
