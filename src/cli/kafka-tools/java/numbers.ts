/** Numbers as Java parses them. */
import { JavaError } from './errors';

/** @throws JavaError  unless the text is a 32-bit integer */
export function parseInteger(text: string): number {
  const value = Number(text);
  if (!/^[+-]?\d+$/.test(text.trim()) || value !== (value | 0))
    throw new JavaError('java.lang.NumberFormatException', `For input string: "${text}"`);
  return value;
}
