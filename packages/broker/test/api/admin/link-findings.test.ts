import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import { isBehindCutLink, linkFindings } from '../../../src/api/admin/link-findings.ts';

const [ONE, TWO, THREE] = [1, 2, 3] as [NodeId, NodeId, NodeId];
const direct = (node: NodeId) => ({ node, type: 'direct' }) as const;
const none = (node: NodeId) => ({ node, type: 'none' }) as const;

test('a link without a detour is critical, and its other end does not count as dead', () => {
  const reports = [
    { node: ONE, paths: [none(TWO), direct(THREE)] },
    { node: THREE, paths: [direct(ONE), direct(TWO)] },
  ];
  expect(linkFindings(reports)).toMatchObject([
    { critical: true, runbook: 21, problem: expect.stringContaining('between node 1 and node 2') },
  ]);
  expect(linkFindings(reports)[0]?.advice).toContain('stop one of the two nodes');
  expect(isBehindCutLink(reports, TWO)).toBe(true);
});

test.each([
  ['nobody reaches it', [none(TWO)], [none(TWO)]],
  ['one node has only just lost it', [], [direct(TWO)]],
  ['one node has only just reached it', [none(TWO)], []],
])('no link is blamed for a silent node if %s', (_, ofOne, ofThree) => {
  const reports = [
    { node: ONE, paths: ofOne },
    { node: THREE, paths: ofThree },
  ];
  expect([linkFindings(reports), isBehindCutLink(reports, TWO)]).toEqual([[], false]);
});
