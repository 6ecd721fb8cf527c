/** The name of a tool of Kafka that the program is called by. */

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
 * A link with the name of a tool is that tool, and so is `pyralog kafka-topics`. null: it is neither.
 *
 * @param argv  The program, its script, and the words after them.
 */
export function calledTool([program, script, ...words]: readonly string[]): CalledTool | null {
  const linked = toolOf(script) ?? toolOf(program);
  if (linked !== null) return { name: linked, words };
  const [first, ...rest] = words;
  const named = first === undefined || /[\\/]/.test(first) ? null : toolOf(first);
  return named === null ? null : { name: named, words: rest };
}
