/** A bucket of S3 or a compatible server. This file is a bundle of its own, with the AWS SDK in it. */
import { createHash } from 'node:crypto';
import {
  type _Object,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  type ListObjectsV2Output,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import type { Bucket, BucketOptions } from './bucket';

/** With the SDK's backoff, a request outlasts about half a minute of throttling. */
const ATTEMPTS_MAX = 8;
const CONNECT_TIMEOUT_MS = 10_000;
const IDLE_TIMEOUT_MS = 60_000;
const BODY_ATTEMPTS_MAX = 3;

/** Status 200 does not guarantee a valid body, and the SDK reads an empty or foreign one as a page without objects. */
function flawOf(page: ListObjectsV2Output, prefix: string, tokens: ReadonlySet<string>): string | null {
  const { Contents = [], IsTruncated, KeyCount = 0, NextContinuationToken } = page;
  if (IsTruncated === undefined) return 'does not say whether it is complete';
  if (IsTruncated && !NextContinuationToken) return 'is truncated, but has no continuation token';
  if (NextContinuationToken && tokens.has(NextContinuationToken)) return 'repeats a page';
  if (Contents.length < KeyCount) return `has ${Contents.length} of its ${KeyCount} objects`;
  if (!Contents.every(({ Key, Size }) => Key?.startsWith(prefix) && Number.isInteger(Size)))
    return 'has an object without a size, or with a key that was not requested';
  return null;
}

/** Credentials come from the SDK's usual sources: variables, profiles, or the role of the pod or instance. */
export function openBucket({ endpoint, name: Bucket, prefix, region }: BucketOptions): Bucket {
  const client = new S3Client({
    region,
    ...(endpoint === null ? { followRegionRedirects: true } : { endpoint, forcePathStyle: true }),
    maxAttempts: ATTEMPTS_MAX,
    // Many compatible servers lack the newer checksums. An upload has Content-MD5, which Object Lock accepts too.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: { connectionTimeout: CONNECT_TIMEOUT_MS, socketTimeout: IDLE_TIMEOUT_MS },
  });
  const explained = (action: string, key: string) => (error: NodeJS.ErrnoException) => {
    const reason = `${error.message || error.code} (${error.code ?? error.name})`;
    throw Object.assign(new Error(`Cannot ${action} s3://${Bucket}/${prefix}${key}: ${reason}`), {
      code: 'S3',
    });
  };
  const list = async <T>(folder: string, read: (object: _Object) => T): Promise<ReadonlyMap<string, T>> => {
    const found = new Map<string, T>();
    const [Prefix, tokens] = [prefix + folder, new Set<string>()];
    let ContinuationToken: string | undefined;
    do {
      const page = await client.send(new ListObjectsV2Command({ Bucket, Prefix, ContinuationToken }));
      const flaw = flawOf(page, Prefix, tokens);
      if (flaw !== null)
        throw Object.assign(new Error(`The server's listing ${flaw}`), { name: 'InvalidListing' });
      for (const object of page.Contents ?? []) found.set(object.Key!.slice(Prefix.length), read(object));
      ContinuationToken = page.NextContinuationToken;
      if (ContinuationToken) tokens.add(ContinuationToken);
    } while (ContinuationToken);
    return found;
  };
  // The SDK does not retry once the response has begun.
  const get = async (key: string, attempt = 1): Promise<Buffer> => {
    const { Body } = await client.send(new GetObjectCommand({ Bucket, Key: prefix + key }));
    return Body!.transformToByteArray().then(
      (bytes) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length),
      (error) => (attempt < BODY_ATTEMPTS_MAX ? get(key, attempt + 1) : Promise.reject(error)),
    );
  };
  return {
    list: (folder) => list(folder, ({ Size }) => Size!).catch(explained('list', folder)),
    entityTags: (folder) =>
      list(folder, ({ ETag }) => ETag?.replaceAll('"', '')).catch(explained('list', folder)),
    get: (key) => get(key).catch(explained('read', key)),
    put: (key, Body) =>
      client
        .send(
          new PutObjectCommand({
            Bucket,
            Key: prefix + key,
            Body,
            ContentMD5: createHash('md5').update(Body).digest('base64'),
          }),
        )
        .catch(explained('write', key)),
    delete: (key) =>
      client.send(new DeleteObjectCommand({ Bucket, Key: prefix + key })).catch(explained('delete', key)),
    close: () => client.destroy(),
  };
}
