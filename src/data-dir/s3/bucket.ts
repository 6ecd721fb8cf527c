/** What backups need of an object store. */
import { RescueError } from '../errors';

/** Keys are relative to the prefix. An object is written completely or not at all. */
export interface Bucket {
  /** The sizes of the objects whose keys begin with `folder`, by the rest of their keys. */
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
