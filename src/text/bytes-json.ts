import { isUtf8 } from 'node:buffer';

/** The member of a JSON object for some bytes: text under `name`, or else base64 under `nameBase64`. */
export function bytesMember(name: string, bytes: Buffer | null): [name: string, value: string | null] {
  if (bytes === null) return [name, null];
  return isUtf8(bytes) ? [name, bytes.toString()] : [`${name}Base64`, bytes.toString('base64')];
}

/** An object with only that member. */
export function bytesJson(name: string, bytes: Buffer | null): Record<string, string | null> {
  const [member, value] = bytesMember(name, bytes);
  return { [member]: value };
}
