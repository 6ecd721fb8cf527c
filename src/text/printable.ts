/** Text of users and clients on a terminal. */

/** Control characters but line feeds and tabs, and the marks that reverse the direction of text. */
const CONTROL = /[^\P{Cc}\n\t]|[\u202a-\u202e\u2066-\u2069]/gu;

const escaped = (character: string): string => {
  const code = character.charCodeAt(0);
  return code < 256 ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u${code.toString(16)}`;
};

/**
 * Shows control characters as `\xHH` or `\uHHHH`: a name or a value may not clear the screen, change colours or hide
 * what was there.
 */
export function printable(text: string): string {
  return text.replace(CONTROL, escaped);
}

/** The same for text that may not end its line or column. */
export function printableWord(text: string): string {
  return printable(text).replace(/[\n\t]/g, escaped);
}

/** JSON with the same value, in which a terminal finds no command. JSON itself escapes only some of them. */
export function printableJson(json: string): string {
  return json.replace(CONTROL, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
