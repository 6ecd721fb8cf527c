/** Whether the memory that a container or a service manager allows is enough. */

/** With less, the first megabytes of records end the process without a word. */
const MEMORY_MIB_MIN = 64;

/**
 * What is wrong with a limit; null: nothing.
 * @param limitBytes  0: there is none.
 * @param processes   Brokers that share the limit.
 */
export function memoryProblem(limitBytes: number, processes = 1): string | null {
  const limitMib = Math.floor(limitBytes / 1024 / 1024);
  if (limitBytes === 0 || limitMib >= MEMORY_MIB_MIN * processes) return null;
  const who = processes === 1 ? 'a broker needs' : `${processes} brokers need`;
  return `The memory limit of this process is ${limitMib} MiB: ${who} at least ${MEMORY_MIB_MIN * processes}`;
}
