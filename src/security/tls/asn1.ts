/** Reads BER and DER with asn1js, which is loaded on first use. Every function throws on an unexpected structure. */
import type { AsnType, BaseBlock } from 'asn1js';

export type Asn1 = AsnType;

const library = (): typeof import('asn1js') => require('asn1js') as typeof import('asn1js');

/** A truststore with all public authorities has some 20,000 elements. */
const ELEMENTS_MAX = 1_000_000;

export function parseAsn1(bytes: Uint8Array): Asn1 {
  const { offset, result } = library().fromBER(bytes, { maxNodes: ELEMENTS_MAX });
  if (offset === -1) throw new Error(`invalid ASN.1: ${result.error}`);
  return result;
}

/** The elements of a SEQUENCE, a SET or an explicit tag. */
export function childrenOf(element: Asn1 | undefined): readonly Asn1[] {
  if (!(element instanceof library().Constructed)) throw new Error('invalid ASN.1: expected a sequence');
  return element.valueBlock.value as Asn1[];
}

/** Tag, length and content exactly as they were read. Encoding them again could break a signature. */
export function encodingOf({ valueBeforeDecodeView: bytes }: BaseBlock): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** The content of a string. BER may split it into pieces. */
export function contentOf(element: Asn1 | undefined): Buffer {
  if (element === undefined) throw new Error('invalid ASN.1: expected a string');
  const { idBlock, lenBlock, valueBlock } = element;
  if (!idBlock.isConstructed) return encodingOf(element).subarray(idBlock.blockLength + lenBlock.blockLength);
  return Buffer.concat((valueBlock as { readonly value: Asn1[] }).value.map(contentOf));
}

export function oidOf(element: Asn1 | undefined): string {
  if (!(element instanceof library().ObjectIdentifier)) throw new Error('invalid ASN.1: expected an OID');
  // The library prints large arcs, such as the UUIDs below 2.25, in hexadecimal.
  const arcs: bigint[] = [];
  let arc = 0n;
  for (const byte of contentOf(element)) {
    arc = (arc << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    const root = arc < 80n ? arc / 40n : 2n;
    arcs.push(...(arcs.length === 0 ? [root, arc - root * 40n] : [arc]));
    arc = 0n;
  }
  return arcs.join('.');
}

export function integerOf(element: Asn1 | undefined): number {
  if (!(element instanceof library().Integer)) throw new Error('invalid ASN.1: expected an integer');
  return Number(element.toBigInt());
}

export const isSequence = (element: Asn1): boolean => element instanceof library().Sequence;

export const isInteger = (element: Asn1 | undefined): boolean => element instanceof library().Integer;
