import { expect, test } from 'vitest';
import { LineOutput, WAITING_BYTES_MAX } from '../../src/runtime/line-output.ts';
import { openLog } from '../../src/runtime/log.ts';

/** A device that takes `space` bytes, and then fails with `code`. */
function setUp(code: string, space: number) {
  const device = { space, text: '' };
  const output = new LineOutput((bytes) => {
    if (device.space === 0) throw Object.assign(new Error(code), { code });
    const taken = bytes.subarray(0, Math.min(bytes.length, device.space));
    device.space -= taken.length;
    device.text += taken.toString();
    return taken.length;
  });
  return { device, output };
}

test.each(['ENOSPC', 'EPIPE', 'EIO'])('after %s, the next line of the log counts the lost ones', (code) => {
  const { device, output } = setUp(code, 0);
  const log = openLog('info', 1, output);
  log.info('lost');
  log.fatal('lost too');
  device.space = Number.POSITIVE_INFINITY;
  log.child({}, { level: 'info' }).info('back');
  log.info('as usual');
  const lines = device.text.trimEnd().split('\n');
  expect(lines.map((line) => JSON.parse(line)).map(({ msg, linesLost }) => [msg, linesLost])).toEqual([
    ['back', 2],
    ['as usual', undefined],
  ]);
});

test('a line that was cut off does not spoil the next one', () => {
  const { device, output } = setUp('ENOSPC', 6);
  for (const line of ['one\n', 'three\n', 'four\n']) output.write(line);
  device.space = Number.POSITIVE_INFINITY;
  output.write('five\n');
  expect(device.text).toBe('one\nth\nfive\n');
});

test('a slow reader gets all lines, whole and in order', async () => {
  const { device, output } = setUp('EAGAIN', 6);
  for (const line of ['one\n', 'three\n', 'four\n']) output.write(line);
  device.space = Number.POSITIVE_INFINITY;
  output.write('five\n');
  await expect.poll(() => device.text).toBe('one\nthree\nfour\nfive\n');
});

test('only a limited amount waits for a reader, and it is written before the process ends', () => {
  const { device, output } = setUp('EAGAIN', 0);
  const line = `${'x'.repeat(WAITING_BYTES_MAX / 4 - 1)}\n`;
  for (let count = 0; count < 7; count++) output.write(line);
  expect(output.dropped).toBe(3);
  device.space = Number.POSITIVE_INFINITY;
  output.finish();
  expect(device.text.length).toBe(WAITING_BYTES_MAX);
});
