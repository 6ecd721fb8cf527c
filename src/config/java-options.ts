/** The value of the last `-Dname=value` in a list of JVM options such as KAFKA_OPTS; '' if there is none. */
export function javaProperty(options: string | undefined, name: string): string {
  const prefix = `-D${name}=`;
  const all = (options ?? '').match(/(?:"[^"]*"|\S)+/g)?.map((option) => option.replaceAll('"', '')) ?? [];
  return all.findLast((option) => option.startsWith(prefix))?.slice(prefix.length) ?? '';
}
