/**
 * Replaces `user:password@` in the URLs of a text. It works on text that does not parse as a URL too, such as one
 * with an unescaped `/` or `@` in the password.
 */
export const withoutUserInfo = (text: string): string => text.replace(/(:\/\/)[^\s/]\S*@/g, '$1[hidden]@');

/** Reads an option that names an HTTP server, as `host:port` or as a URL. null: it is neither. */
export function parseHttpAddress(text: string): URL | null {
  const address = text.includes('://') ? text.trim() : `http://${text.trim()}`;
  const url = URL.canParse(address) ? new URL(address) : null;
  return url !== null && /^https?:$/.test(url.protocol) && url.search === '' ? url : null;
}
