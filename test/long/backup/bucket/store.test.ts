/** The store for buckets, against a real S3 server. */
import { randomBytes } from 'node:crypto';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { openStore } from '../../../../packages/broker/src/backup/location.ts';
import { parseBucketAddress } from '../../../../packages/broker/src/backup/s3/address.ts';
import { BucketClient, PART_BYTES } from '../../../../packages/broker/src/backup/s3/bucket-client.ts';
import { connectToS3 } from '../../../../packages/broker/src/backup/s3/connection.ts';
import { awsVariables } from '../../../support/aws-variables.ts';
import { type S3Fault, S3Proxy } from '../../../support/s3-proxy.ts';
import { BUCKET, S3Server } from '../../../support/s3-server.ts';

let server: S3Server;
let proxy: S3Proxy;
const open = (path: string) => openStore(`s3://${BUCKET}/${path}`);
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const uploads = async (Prefix: string) =>
  (await server.client.listMultipartUploads({ Bucket: BUCKET, Prefix })).Uploads?.map(
    ({ Key }) => Key,
  ).sort() ?? [];

function failOnce(method: string, fault: S3Fault): void {
  const faults = [fault];
  proxy.before = (request) => (request.method === method ? faults.pop() : undefined);
}

beforeAll(async () => {
  server = await S3Server.start();
});
beforeEach(async () => {
  proxy = await S3Proxy.open(server.port);
  for (const [name, value] of Object.entries(awsVariables(proxy.port))) vi.stubEnv(name, value);
});
afterEach(() => proxy.close());
afterAll(() => server?.stop());

it('keeps a path as plain text, and apart from its neighbours', async () => {
  const path = 'a b+ü%20?#&<';
  const store = await open(path);
  await store.put('shards/one', bytes('1'));
  await store.put('shards/deeper/two', bytes('2'));
  await (await open(`${path}2`)).put('shards/three', bytes('3'));
  expect(await store.list('shards')).toEqual([{ name: 'one', bytes: 1 }]);
  expect((await server.objects('a')).has(`${path}/shards/one`)).toBe(true);
  await store.delete(['shards/one', 'shards/missing']);
  expect(await store.get('shards/one')).toBeNull();
});

it('names the bucket in the path, and needs no region, with another server than AWS', async () => {
  vi.stubEnv('AWS_ENDPOINT_URL', `http://localhost:${proxy.port}`);
  vi.stubEnv('AWS_REGION', undefined);
  expect(await (await open('style')).get('manifest')).toBeNull();
  expect(proxy.exchanges[0]?.url).toContain(`/${BUCKET}/style/manifest`);
});

it('lists and deletes more than 1,000 objects', async () => {
  const store = await open('many');
  const keys = Array.from({ length: 1_050 }, (_, at) => `shards/${at}`).sort();
  for (let at = 0; at < keys.length; at += 25)
    await Promise.all(keys.slice(at, at + 25).map((key) => store.put(key, bytes(key))));
  expect((await store.list('shards')).map(({ name }) => `shards/${name}`).sort()).toEqual(keys);
  expect(proxy.exchanges.at(-1)?.url).toContain('continuation-token');
  await store.delete(keys);
  expect(await store.list('shards')).toEqual([]);
});

it('sends a large file in parts, and leaves none behind if one fails', async () => {
  const store = await open('large');
  const content = randomBytes(PART_BYTES + 1);
  await store.put('shards/a.image', content);
  const parts = proxy.exchanges.filter(({ method }) => method === 'PUT');
  expect(parts.map(({ sentBytes }) => sentBytes)).toEqual([PART_BYTES, 1]);
  expect(content.equals((await store.get('shards/a.image')) ?? bytes(''))).toBe(true);

  proxy.before = ({ url }) => (url?.includes('partNumber=2') ? 500 : undefined);
  await expect(store.put('shards/b.image', content)).rejects.toThrow('status 500');
  expect(await store.get('shards/b.image')).toBeNull();
  expect(await uploads('large')).toEqual([]);
});

it('aborts the uploads of a killed run, and no others', async () => {
  const others = ['left/shards/film.mp4', 'left2/shards/1-a.image'];
  for (const Key of ['left/shards/1-a.image', ...others])
    await server.client.createMultipartUpload({ Bucket: BUCKET, Key });
  const unlock = await (await open('left')).lock();
  await unlock();
  expect(await uploads('left')).toEqual(others);
});

it('lets exactly one of several writers replace an object', async () => {
  const store = await open('race');
  for (let round = 0; round < 2; round++) {
    const expected = await store.get('manifest');
    const offers = [1, 2, 3, 4].map((writer) => bytes(`${round} ${writer}`));
    const results = await Promise.all(offers.map((offer) => store.replace('manifest', offer, expected)));
    expect(offers.filter((_, at) => results[at])).toEqual([await store.get('manifest')]);
  }
});

it('gets over a lost answer, a broken download and a busy server', async () => {
  const store = await open('retry');
  failOnce('PUT', 'lose the answer');
  expect(await store.replace('manifest', bytes('first'), null)).toBe(true);
  for (const fault of ['cut the answer', 503] as const) {
    failOnce('GET', fault);
    expect(await store.get('manifest')).toEqual(bytes('first'));
  }
});

it('reports an unknown outcome if another write follows a lost answer', async () => {
  let puts = 0;
  proxy.before = async ({ method }) => {
    if (method !== 'PUT') return undefined;
    if (++puts === 1) return 'lose the answer';
    await server.client.putObject({ Bucket: BUCKET, Key: 'lost/manifest', Body: 'second' });
    return undefined;
  };
  await expect((await open('lost')).replace('manifest', bytes('first'), null)).rejects.toThrow(
    'unknown whether',
  );
});

it.each(['if-match', 'if-none-match'])('refuses a server that ignores %s', async (header) => {
  proxy.before = ({ headers }) => (header in headers ? 200 : undefined);
  await expect((await open(header)).lock()).rejects.toThrow('ignores conditions');
});

it('refuses a server that rejects conditions', async () => {
  failOnce('PUT', 501);
  await expect((await open('old')).lock()).rejects.toThrow('backups need conditional writes');
});

it.each([
  ['AWS_ACCESS_KEY_ID', 'reader', /can't write s3:.* denies access .*s3:PutObject/],
  ['AWS_ACCESS_KEY_ID', 'nobody', /refuses the credentials/],
  ['AWS_SECRET_ACCESS_KEY', 'wrong', /refuses the credentials/],
  ['AWS_ACCESS_KEY_ID', undefined, /found no credentials/],
])('explains the failure with %s=%s', async (name, value, message) => {
  vi.stubEnv(name, value);
  await expect((await open('rights')).lock()).rejects.toThrow(message);
});

it('explains a wrong endpoint and a missing region before any request', async () => {
  vi.stubEnv('AWS_ENDPOINT_URL', `localhost:${proxy.port}`);
  await expect(connectToS3()).rejects.toThrow('is not a URL');
  vi.stubEnv('AWS_ENDPOINT_URL', undefined);
  vi.stubEnv('AWS_REGION', undefined);
  await expect(connectToS3()).rejects.toThrow('set AWS_REGION');
  vi.stubEnv('AWS_DEFAULT_REGION', 'eu-west-1');
  expect((await connectToS3()).server).toBe('S3 in eu-west-1');
});

it('tells a missing bucket from a missing object', async () => {
  await expect((await openStore('s3://missing/shop')).get('manifest')).rejects.toThrow('no such bucket');
});

it('gives up on a server that is silent or down', async () => {
  const bucket = new BucketClient(parseBucketAddress(`s3://${BUCKET}`), await connectToS3(50));
  const message = `no answer from http://127.0.0.1:${proxy.port}`;
  proxy.before = () => new Promise(() => {});
  await expect(bucket.get('manifest')).rejects.toThrow(`${message} (timed out)`);
  proxy.close();
  await expect(bucket.get('manifest')).rejects.toThrow(`${message} (ECONNREFUSED)`);
});
