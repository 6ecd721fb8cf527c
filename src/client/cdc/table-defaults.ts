/** Finds the nullable columns with a default, which Connect's converters write in place of NULL. */
import type { ConnectSchema } from './connect-schema';
import { ConnectJson } from './logical-values';

interface ColumnDefault {
  readonly name: string;
  isDefault(json: string): boolean;
}

/** A record may have any JSON as its schema. */
const fieldsIn = (schema: ConnectSchema | undefined): readonly ConnectSchema[] =>
  Array.isArray(schema?.fields) ? schema.fields.filter((field) => typeof field?.field === 'string') : [];

function defaultOf(column: ConnectSchema): ColumnDefault {
  const readable = `${new ConnectJson().convert(Buffer.from(JSON.stringify(column.default)), column)}`;
  return {
    name: column.field!,
    isDefault: (json) =>
      column.isAvroLogicalType === true || json === readable || Number(json) === Number(readable),
  };
}

export class ColumnDefaults {
  readonly #bySchema = new WeakMap<ConnectSchema, readonly ColumnDefault[]>();

  of(schema: ConnectSchema | undefined, isEvent: boolean): readonly ColumnDefault[] {
    if (typeof schema !== 'object') return [];
    if (!this.#bySchema.has(schema)) {
      const columns = fieldsIn(isEvent ? fieldsIn(schema).find(({ field }) => field === 'after') : schema);
      this.#bySchema.set(
        schema,
        columns.filter((column) => column.optional && (column.default ?? null) !== null).map(defaultOf),
      );
    }
    return this.#bySchema.get(schema)!;
  }
}
