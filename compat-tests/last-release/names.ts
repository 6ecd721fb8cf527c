/** Reads the names that programs use from the generated pages of a manual. */

/** The pages whose tables begin with a name in code font. Tests keep today's versions equal to the source. */
export const REFERENCE_PAGES = ['commands', 'settings', 'metrics', 'problems'] as const;

/** An option is named with its command, and a label with its metric. */
export function namesIn(page: (typeof REFERENCE_PAGES)[number], text: string): ReadonlySet<string> {
  const names = new Set<string>();
  let command = '';
  for (const line of text.split('\n')) {
    if (page === 'commands' && line.startsWith('#')) command = `${line.replace(/^#+ /, '')}: `;
    const [, first = '', , labels = ''] = line.startsWith('|') ? line.split('|') : [];
    for (const name of codeIn(first)) {
      names.add(command + name);
      if (page === 'metrics') for (const label of codeIn(labels)) names.add(`${name}{${label}}`);
    }
  }
  return names;
}

const codeIn = (cell: string): string[] => Array.from(cell.matchAll(/`([^`]+)`/g), ([, code]) => code!);
