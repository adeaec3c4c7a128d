import { expect, it, onTestFinished, vi } from 'vitest';
import { createBackup } from '../../../src/backup/create.ts';
import { parseBucketAddress } from '../../../src/backup/s3/address.ts';
import { BucketClient, PART_BYTES } from '../../../src/backup/s3/bucket-client.ts';
import { connectToS3 } from '../../../src/backup/s3/connection.ts';
import { type Answer, scriptedServer } from './scripted-server.ts';

const BUSY: Answer = [503, 'SlowDown'];
const CONFLICT: Answer = [409, 'ConditionalRequestConflict'];
const CHANGED: Answer = [412, 'PreconditionFailed'];

async function write(): Promise<string> {
  // The library multiplies its pauses by this.
  const jitter = vi.spyOn(Math, 'random').mockReturnValue(0);
  onTestFinished(() => jitter.mockRestore());
  const bucket = new BucketClient(parseBucketAddress('s3://bucket'), await connectToS3());
  return bucket.putIf('manifest', Uint8Array.of(1), '"old"');
}

it('outlasts seven answers of a busy server', async () => {
  await scriptedServer(...Array<Answer>(7).fill(BUSY), [200]);
  expect(await write()).toBe('written');
});

it.each([BUSY, CONFLICT])('gives up on status %i after AWS_MAX_ATTEMPTS', async (status, code) => {
  const requests = await scriptedServer([status, code ?? '']);
  vi.stubEnv('AWS_MAX_ATTEMPTS', '2');
  await expect(write()).rejects.toThrow('try again later');
  expect(requests).toHaveLength(2);
});

it.each<[string, Answer[]]>([
  ['written', [CONFLICT, [200]]],
  ['refused', [CONFLICT, CHANGED]],
  ['unknown', [[500, 'InternalError'], CONFLICT, CHANGED]],
])('repeats a write with its condition after a conflict: %s', async (outcome, answers) => {
  const requests = await scriptedServer(...answers, [200]);
  expect(await write()).toBe(outcome);
  expect(requests.filter(({ headers }) => headers['if-match'] === '"old"')).toHaveLength(answers.length);
});

it.each<[string, (bucket: BucketClient, cutOff: AbortSignal) => Promise<unknown>]>([
  ['a run', ({ url }, cutOff) => createBackup(vi.fn(), url, undefined, { cutOff })],
  ['put', (bucket) => bucket.put('key', Uint8Array.of(1))],
  ['a large put', (bucket) => bucket.put('key', new Uint8Array(PART_BYTES + 1))],
  ['putIf', (bucket) => bucket.putIf('key', Uint8Array.of(1), null)],
  ['list', (bucket) => bucket.list('shards')],
  ['delete', (bucket) => bucket.delete('key')],
  ['uploads', (bucket) => bucket.uploads('shards')],
  ['abortUpload', (bucket) => bucket.abortUpload('key', 'id')],
])('cuts off %s while the server is silent', async (_, request) => {
  const cutOff = new AbortController();
  const requests = await scriptedServer(() => cutOff.abort());
  const bucket = new BucketClient(parseBucketAddress('s3://bucket'), await connectToS3(), cutOff.signal);
  await expect(request(bucket, cutOff.signal)).rejects.toThrow('aborted');
  expect(requests).toHaveLength(1);
});

it('names the rights for an encrypted bucket', async () => {
  await scriptedServer([403, 'AccessDenied']);
  await expect(write()).rejects.toThrow(/kms:Decrypt.*kms:GenerateDataKey/);
});
