/** Checks whether the memory limit of a container or service manager is sufficient. */

/** With less, the process is silently killed after the first megabytes of records. */
const MEMORY_MIB_MIN = 64;

/**
 * Returns the problem with a limit, or null.
 * @param limitBytes  0: no limit.
 * @param processes   Brokers that share the limit.
 */
export function memoryProblem(limitBytes: number, processes = 1): string | null {
  const limitMib = Math.floor(limitBytes / 1024 / 1024);
  if (limitBytes === 0 || limitMib >= MEMORY_MIB_MIN * processes) return null;
  const who = processes === 1 ? 'a broker needs' : `${processes} brokers need`;
  return `The memory limit of this process is ${limitMib} MiB: ${who} at least ${MEMORY_MIB_MIN * processes}`;
}
