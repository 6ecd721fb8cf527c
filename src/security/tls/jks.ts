/** Reads the container that JKS and JCEKS share. password-encryption.ts verifies its checksum and decrypts its keys. */

export interface JksEntry {
  /** An EncryptedPrivateKeyInfo; null in the entry of a trusted certificate. */
  readonly encryptedKey: Buffer | null;
  /** In DER. The certificate of a key comes before those of its CAs. */
  readonly certificates: readonly Buffer[];
}

const PRIVATE_KEY = 1;
const TRUSTED_CERTIFICATE = 2;
const MAGIC_SIZE_BYTES = 4;
const DATE_SIZE_BYTES = 8;

/**
 * @returns Views onto `store`.
 * @throws if the store is damaged, or has a secret key of JCEKS, which is a serialized Java object.
 */
export function readJks(store: Buffer): readonly JksEntry[] {
  let position = MAGIC_SIZE_BYTES;
  const take = (sizeBytes: number): Buffer => {
    if (sizeBytes > store.length - position) throw new Error('the store ends inside an entry');
    position += sizeBytes;
    return store.subarray(position - sizeBytes, position);
  };
  const int = (): number => take(4).readUInt32BE();
  const skipString = (): void => void take(take(2).readUInt16BE());
  const list = <T>(readItem: () => T): T[] => {
    const items: T[] = [];
    for (let count = int(); count > 0; count--) items.push(readItem());
    return items;
  };

  const version = int();
  if (version !== 1 && version !== 2) throw new Error(`unknown version ${version}`);
  const certificate = (): Buffer => {
    // Version 2 names the type, which is always X.509.
    if (version === 2) skipString();
    return take(int());
  };
  return list(() => {
    const tag = int();
    // The alias and the creation date are not needed.
    skipString();
    take(DATE_SIZE_BYTES);
    if (tag === PRIVATE_KEY) return { encryptedKey: take(int()), certificates: list(certificate) };
    if (tag === TRUSTED_CERTIFICATE) return { encryptedKey: null, certificates: [certificate()] };
    throw new Error(`unsupported entry type ${tag}`);
  });
}
