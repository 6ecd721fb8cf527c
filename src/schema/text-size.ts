/** Recognizes an oversized schema by its text, because parsing needs about fifty times the memory of the text. */

/** Printing also drops redundant namespaces and attributes. */
const TOLERANCE = 1.25;
/** A Protobuf descriptor is in base64, and may have comments and positions that are not printed. */
const DESCRIPTOR_TOLERANCE = 3;
const [SPACE, DOUBLE_QUOTE, SINGLE_QUOTE, SLASH, BACKSLASH] = Buffer.from(' "\'/\\');
const COMMENT = /\/\/[^\r\n]*|\/\*.*?(?:\*\/|$)/sy;

/** Whether the text, without white space and comments, is so long that its printed form will exceed `lengthMax`. */
export function isOversized(text: string, lengthMax: number): boolean {
  const allowed = TOLERANCE * lengthMax;
  if (text.length <= allowed) return false;
  if (/^[A-Za-z\d][A-Za-z\d+/]{63}/.test(text)) return text.length > DESCRIPTOR_TOLERANCE * lengthMax;
  const comment = new RegExp(COMMENT);
  let length = 0;
  let quote: number | null = null;
  for (let at = 0; at < text.length && length <= allowed; at++) {
    const code = text.charCodeAt(at);
    if (quote !== null) {
      if (code === quote) quote = null;
      else if (code === BACKSLASH) at += text[at + 1] === 'u' ? 5 : 1;
    } else if (code <= SPACE!) continue;
    else if (code === DOUBLE_QUOTE || code === SINGLE_QUOTE) quote = code;
    else if (code === SLASH) {
      comment.lastIndex = at;
      if (comment.test(text)) at = comment.lastIndex - 1;
    }
    length++;
  }
  return length > allowed;
}
