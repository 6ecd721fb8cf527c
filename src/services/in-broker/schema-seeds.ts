/** Registers the schemas of seed data. */
import type { Registry } from '../registry/registry';
import type { SchemaInput } from '../registry/schemas';
import { RegistryError } from '../registry/state/errors';

export interface SchemaSeed extends SchemaInput {
  readonly subject: string;
  /** `orders.jsonl:7`, for messages. */
  readonly where: string;
}

/** Returns the number of new versions, or the problem with the first seed that the registry rejects. */
export async function seedSchemas(
  registry: Registry,
  seeds: readonly SchemaSeed[],
): Promise<number | string> {
  let count = 0;
  for (const { subject, where, ...input } of seeds) {
    try {
      const known = await registry.lookUp(subject, { ...input, id: undefined, version: undefined });
      const id = known?.schema.id;
      if (id !== undefined && id !== (input.id ?? id))
        return `${where}: subject ${subject} already has this schema with id ${id}, not ${input.id}`;
      if (known !== null) continue;
      await registry.register(subject, input, { isImport: input.id !== undefined });
      count++;
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      return `${where}: ${error.message}`;
    }
  }
  return count;
}
