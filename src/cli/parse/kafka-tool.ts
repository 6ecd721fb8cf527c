/** Detects whether the program was invoked under the name of a Kafka tool. */

const NAME = /^(?:kafka-[a-z-]+|cub)$/;

/** `kafka-topics` for `/opt/kafka/bin/kafka-topics.sh`; null for other programs. */
function toolOf(path: string | undefined): string | null {
  const name = path
    ?.split(/[\\/]/)
    .pop()
    ?.replace(/\.(?:sh|bat|cmd|exe)$/, '');
  return name !== undefined && NAME.test(name) ? name : null;
}

export interface CalledTool {
  readonly name: string;
  readonly words: readonly string[];
}

/**
 * The tool invoked through a link with its name, or as `pyralog kafka-topics`; null if neither.
 *
 * @param argv  The program, its script, and the arguments.
 */
export function calledTool([program, script, ...words]: readonly string[]): CalledTool | null {
  const linked = toolOf(script) ?? toolOf(program);
  if (linked !== null) return { name: linked, words };
  const [first, ...rest] = words;
  const named = first === undefined || /[\\/]/.test(first) ? null : toolOf(first);
  return named === null ? null : { name: named, words: rest };
}
