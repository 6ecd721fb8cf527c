/** The registry stores a Kafka Connect schema, Apicurio's type KCONNECT, as text in a keyword of a JSON Schema. */
export const CONNECT_KEYWORD = 'connect.schema';
const CONNECT_PREFIX = `{"${CONNECT_KEYWORD}":"`;

export const isConnectSchema = (schema: string): boolean => schema.startsWith(CONNECT_PREFIX);

/** The Connect schema in the text of a stored schema; null if it has none. */
export function connectTextIn(schema: string): string | null {
  if (!isConnectSchema(schema)) return null;
  try {
    return JSON.parse(schema.slice(CONNECT_PREFIX.length - 1, -1));
  } catch {
    // It has other keywords too, so it is an ordinary JSON Schema.
    return null;
  }
}
