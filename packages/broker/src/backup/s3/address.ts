import { BackupAbsent } from '../backup-directory.ts';

/** S3 allows keys of 1,024 bytes, and the names of a backup's files need the rest. */
const PREFIX_BYTES_MAX = 800;

/** A place in a bucket. */
export interface BucketAddress {
  /** Without a slash at its end. */
  readonly url: string;
  readonly bucket: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
}

/** Reads `s3://BUCKET/PATH`. The path is plain text, so `%`, `?` and `#` mean nothing special. */
export function parseBucketAddress(location: string): BucketAddress {
  const [bucket = '', ...parts] = location.slice('s3://'.length).split('/');
  if (!/^[a-z0-9][\w.-]{1,254}$/i.test(bucket)) {
    // The text may have a secret key, so the message does not repeat it.
    throw new BackupAbsent(
      'the location names no valid bucket; write s3://BUCKET/PATH, and give a server and keys in AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
    );
  }
  const folders = parts.filter((part) => part !== '');
  if (folders.some((folder) => /^\.\.?$|\p{Cc}/u.test(folder)))
    throw new BackupAbsent(`a path in a bucket can't have control characters, or the parts "." and ".."`);
  const prefix = folders.map((folder) => `${folder}/`).join('');
  const bytes = Buffer.byteLength(prefix);
  if (bytes > PREFIX_BYTES_MAX)
    throw new BackupAbsent(`the path in the bucket has ${bytes} bytes; the limit is ${PREFIX_BYTES_MAX}`);
  return { url: `s3://${[bucket, ...folders].join('/')}`, bucket, prefix };
}
