/** Builds certificate names that no tool would write. */

export interface NameAttribute {
  readonly oid: Buffer;
  readonly tag: number;
  readonly value: Buffer;
}

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const size = content.length;
  const length = size < 0x80 ? [size] : size < 0x100 ? [0x81, size] : [0x82, size >> 8, size & 0xff];
  return Buffer.concat([Buffer.of(tag, ...length), content]);
}

/** The structure of a certificate up to its subject; the other fields are empty. */
export function certificateWithSubject(names: readonly (readonly NameAttribute[])[]): Buffer {
  const attribute = ({ oid, tag, value }: NameAttribute): Buffer =>
    der(0x30, der(0x06, oid), der(tag, value));
  const subject = der(0x30, ...names.map((attributes) => der(0x31, ...attributes.map(attribute))));
  const [number, empty] = [der(0x02, Buffer.of(2)), der(0x30)];
  return der(0x30, der(0x30, der(0xa0, number), number, empty, empty, empty, subject));
}
