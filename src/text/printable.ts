/** Makes text from users and clients safe to print on a terminal. */

/** Control characters except line feeds and tabs, and bidirectional formatting characters. */
const CONTROL = /[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu;

const escaped = (character: string): string => {
  const code = character.charCodeAt(0);
  return code < 256 ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u${code.toString(16)}`;
};

/**
 * Escapes control characters as `\xHH` or `\uHHHH`, so that a name or value cannot clear the screen, change
 * colours or hide earlier output.
 */
export function printable(text: string): string {
  return text.replace(CONTROL, escaped);
}

/** Like `printable`, for text that must not break its line or column. */
export function printableWord(text: string): string {
  return printable(text).replace(/[\n\t]/g, escaped);
}

/** Equivalent JSON without terminal control characters. JSON itself escapes only some of them. */
export function printableJson(json: string): string {
  return json.replace(CONTROL, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
