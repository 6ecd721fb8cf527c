/** An Avro record that takes more than the event loop's budget to parse and print. */
export function costlySchema(name: string, fieldCount = 12_000): string {
  const fields = Array.from({ length: fieldCount }, (_, at) => ({
    name: `f${at}`,
    type: ['null', 'long'],
    default: null,
  }));
  return JSON.stringify({ type: 'record', name, fields });
}

/** A JSON Schema that takes more than the event loop's budget to parse. */
export function wideSchema(): string {
  const properties = Array.from({ length: 6_000 }, (_, at) => [`p${at}`, { type: 'string' }]);
  return JSON.stringify({ title: 'Wide', properties: Object.fromEntries(properties) });
}
