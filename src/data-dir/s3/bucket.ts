/** What backups need of an object store. */
import { RescueError } from '../errors';

/** Keys are relative to the prefix. An object is written completely or not at all. */
export interface Bucket {
  /** The sizes of the objects whose keys begin with `folder`, by the rest of their keys. Fails unless the listing is complete. */
  list(folder: string): Promise<ReadonlyMap<string, number>>;
  /** Like `list`, with the entity tags. Unless the server encrypts with other keys than its own, a tag is the MD5 hash. */
  entityTags?(folder: string): Promise<ReadonlyMap<string, string | undefined>>;
  get(key: string): Promise<Buffer>;
  /** The caller may change `bytes` once this has resolved. */
  put(key: string, bytes: Buffer): Promise<unknown>;
  delete(key: string): Promise<unknown>;
  close(): void;
}

export interface BucketOptions {
  readonly name: string;
  /** Empty, or ending in a slash. */
  readonly prefix: string;
  readonly region: string;
  /** null: Amazon's. */
  readonly endpoint: string | null;
}

/**
 * Returns null if `parse` rejects the object twice. A single response may be empty or cut short, and is no evidence of damage.
 *
 * @param parse  Returns null for damaged contents.
 */
export const readIntact = async <T>(
  bucket: Bucket,
  key: string,
  parse: (bytes: Buffer) => T | null,
): Promise<T | null> => parse(await bucket.get(key)) ?? parse(await bucket.get(key));

/** The responses of the server contradict each other. */
export const inconsistency = (what: string, outcome: string): RescueError =>
  new RescueError(
    `${what}, so the server has lost a write or sent a wrong response. ${outcome}: run the command again`,
  );

/** @throws RescueError */
export function parseAddress(address: string): Pick<BucketOptions, 'name' | 'prefix'> {
  const [, name, path = ''] = /^s3:\/\/([\w.-]+)(?:\/(.*))?$/.exec(address) ?? [];
  // The text is not quoted, since it may hold a key.
  if (name === undefined) throw new RescueError('Expected an address such as s3://bucket/node-1');
  return {
    name,
    prefix: path
      .split('/')
      .filter((part) => part !== '')
      .map((part) => `${part}/`)
      .join(''),
  };
}
