/** Estimates the heap that `parseJson` needs, without allocating anything. */

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/** Two copies in UTF-16, while its escapes are decoded. */
const BYTES_PER_STRING_BYTE = 4;
/** By the byte outside of strings. Lists and maps exist twice while they grow. Other bytes are parts of numbers. */
const COSTS = new Uint8Array(256).fill(12, 0x21);
for (const [character, bytes] of Object.entries({ '{': 160, '[': 40, ':': 56, ',': 20, '"': 16 }))
  COSTS[character.charCodeAt(0)] = bytes;

export function estimateParsedBytes(json: Uint8Array): number {
  let total = 0;
  for (let at = 0; at < json.length; at++) {
    total += COSTS[json[at]!]!;
    if (json[at] !== QUOTE) continue;
    const start = ++at;
    while (at < json.length && json[at] !== QUOTE) at += json[at] === BACKSLASH ? 2 : 1;
    total += BYTES_PER_STRING_BYTE * (at - start);
  }
  return total;
}
