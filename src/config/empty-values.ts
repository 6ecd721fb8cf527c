/** The settings for which an empty value differs from none. Readers of variables drop all other empty values. */

/** A name may have the prefix of a listener or a client. */
export const KEYS_WITH_EMPTY_VALUE: readonly string[] = [
  // No check of host names.
  'ssl.endpoint.identification.algorithm',
  // Neither retention nor compaction.
  'log.cleanup.policy',
];

export const hasEmptyValue = (name: string): boolean =>
  KEYS_WITH_EMPTY_VALUE.some((key) => name === key || name.endsWith(`.${key}`));

/**
 * The protections whose empty value fails the start even in a file, which a template may have produced. Readers of files
 * must therefore keep it.
 */
export const isAlwaysRefusedEmpty = (name: string): boolean =>
  /^(?:authorizer\.class\.name|admin\.token|(?:admin|registry|rest)\.host)$/.test(name);
