import { expect, it } from 'vitest';
import { LatestStreams, REMEMBERED_SESSIONS_MAX } from '../../../src/api/consume/latest-streams.ts';

const LATE = expect.objectContaining({ code: 'SESSION_REPLACED' });

it('refuses only a lower number of the same session and subscription', () => {
  const latest = new LatestStreams();
  latest.admit(1, 'a', 5);
  expect(() => latest.admit(1, 'a', 0)).toThrow(LATE);
  expect(() => latest.admit(1, 'b', 0)).not.toThrow();
  expect(() => latest.admit(1, 'a', 4)).toThrow(LATE);
  expect(() => latest.admit(1, 'b', 4)).not.toThrow();
  expect(() => latest.admit(2, 'a', 4)).not.toThrow();
  expect(() => latest.admit(1, 'a', 6)).not.toThrow();
  expect(() => latest.admit(1, 'a', 5)).toThrow(LATE);
});

it('forgets the session that has not opened a stream for longest', () => {
  const latest = new LatestStreams();
  for (let at = 0; at < REMEMBERED_SESSIONS_MAX; at++) latest.admit(1, `s${at}`, 2);
  latest.admit(1, 's0', 3);
  latest.admit(1, 'new', 1);
  expect(() => latest.admit(1, 's0', 1)).toThrow(LATE);
  expect(() => latest.admit(1, 's2', 1)).toThrow(LATE);
  expect(() => latest.admit(1, 's1', 1)).not.toThrow();
});
