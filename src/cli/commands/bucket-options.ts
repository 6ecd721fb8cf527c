/** The address and the options of a bucket, for the commands that work with backups. */
import type { Argv } from 'yargs';
import { type Bucket, parseAddress } from '../../data-dir/s3/bucket';
import { ArgumentError } from './output';

export interface BucketArguments {
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
}

export const withBucketOptions = (command: Argv) =>
  command
    .option('endpoint', {
      type: 'string',
      describe: "URL of an S3 server other than Amazon's",
      defaultDescription: '$AWS_ENDPOINT_URL',
    })
    .option('region', {
      type: 'string',
      describe: 'Region of the bucket',
      defaultDescription: '$AWS_REGION, or us-east-1',
    });

export async function withBucket<T>(
  address: string,
  argv: BucketArguments,
  work: (bucket: Bucket) => Promise<T>,
): Promise<T> {
  const { env } = process;
  const endpoint = argv.endpoint ?? (env.AWS_ENDPOINT_URL_S3 || env.AWS_ENDPOINT_URL || null);
  if (endpoint !== null && !(/^https?:\/\//.test(endpoint) && URL.canParse(endpoint)))
    throw new ArgumentError('--endpoint: expected a URL that begins with https:// or http://');
  const region = argv.region ?? (env.AWS_REGION || env.AWS_DEFAULT_REGION || 'us-east-1');
  const options = { ...parseAddress(address), endpoint, region };
  // The SDK would warn about versions of Node that its future releases drop, which does not concern a bundled copy.
  env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED = 'true';
  const bucket = (await import('../../data-dir/s3/s3')).openBucket(options);
  return work(bucket).finally(() => bucket.close());
}

/** @param options  The values of the options that only a bucket has, by name. @throws ArgumentError */
export function isBucketAddress(address: string, options: Readonly<Record<string, unknown>>): boolean {
  if (address.startsWith('s3:')) return true;
  if (/^[a-z][\w+.-]+:\/\//i.test(address))
    throw new ArgumentError('Expected a directory, or an address that begins with s3://');
  if (Object.values(options).every((value) => value === undefined)) return false;
  const names = Object.keys(options).map((name) => `--${name}`);
  throw new ArgumentError(`${names.slice(0, -1).join(', ')} and ${names.at(-1)} need an s3:// address`);
}
