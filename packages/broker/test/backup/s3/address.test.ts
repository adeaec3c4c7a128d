import { expect, it } from 'vitest';
import { parseBucketAddress } from '../../../src/backup/s3/address.ts';

it.each([
  ['s3://backups', 's3://backups', ''],
  ['S3://backups//eu/shop/', 's3://backups/eu/shop', 'eu/shop/'],
  ['s3://backups/a b%20?#', 's3://backups/a b%20?#', 'a b%20?#/'],
])('reads %s', (location, url, prefix) => {
  expect(parseBucketAddress(location)).toEqual({ url, bucket: 'backups', prefix });
});

it.each(['s3://', 's3:///shop', 's3://host:9000/shop', 's3://key:hidden@backups'])(
  'refuses %s, and repeats no key',
  (location) => {
    expect(() => parseBucketAddress(location)).toThrow(/^(?!.*hidden).*no valid bucket/);
  },
);

it('refuses paths that a server would change or refuse', () => {
  expect(() => parseBucketAddress('s3://backups/../other')).toThrow('".."');
  expect(() => parseBucketAddress('s3://backups/shop\r')).toThrow('control characters');
  expect(() => parseBucketAddress(`s3://backups/${'é'.repeat(400)}`)).toThrow('801 bytes; the limit is 800');
});
