import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Writes each code block of a page that follows `<!-- example: NAME -->` into `folder`, and returns the names. */
export function writeExamples(page: string, language: string, folder: string): readonly string[] {
  const block = new RegExp(`<!-- example: (\\S+) -->\n\`\`\`${language}\n([\\s\\S]*?)\`\`\``, 'g');
  const examples = [...readFileSync(page, 'utf8').matchAll(block)];
  if (examples.length === 0) throw new Error(`${page} has no example in ${language}`);
  return examples.map(([, name, text]) => {
    writeFileSync(join(folder, name!), text!);
    return name!;
  });
}
