/**
 * Escapes a value for a properties file. Java reads such a file as Latin-1, so the result is ASCII; and a backslash, as
 * in a Windows path, would begin an escape.
 */
export function propertyValue(text: string): string {
  return text.replace(/\\|[^ -~]|^ /g, (character) =>
    character === '\\' ? '\\\\' : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
