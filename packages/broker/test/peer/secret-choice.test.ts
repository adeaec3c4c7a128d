import { expect, test } from 'vitest';
import type { ClusterSecrets } from '../../src/peer/cluster-secret.ts';
import { linkedNodes, node, until } from './linked-nodes.ts';

const { start } = linkedNodes();
const secretOf = (file: string) => ({ key: Buffer.from(file), file });
const [OLD, NEW, OTHER] = [secretOf('old'), secretOf('new'), secretOf('other')];
const addressOf = ({ port }: { port: number }) => ({ host: '127.0.0.1', port });

test.each<[string, ClusterSecrets]>([
  ['only the old secret', [OLD]],
  ['only the new secret', [NEW]],
  ['both in the other order', [NEW, OLD]],
  ['the new secret and a later one', [NEW, OTHER]],
])('a node in a change has links to and from one with %s', async (_name, secrets) => {
  const [a, b] = [await start(1, { secrets: () => [OLD, NEW] }), await start(2, { secrets: () => secrets })];
  for (const { links } of [a, b]) links.formed('c1');
  a.links.addPeer(node(2), addressOf(b));
  b.links.addPeer(node(1), addressOf(a));
  await until(() => a.links.peerState(node(2)) === 'up' && b.links.peerState(node(1)) === 'up');
  expect(a.links.send(node(2), 'control', [Buffer.from('x')])).toBe(true);
});

test('a status question tries both secrets, and fails if neither fits', async () => {
  let secret = NEW;
  const [a, b] = [await start(1, { secrets: () => [OLD, NEW] }), await start(2, { secrets: () => [secret] })];
  const answers: string[] = [];
  for (secret of [NEW, OLD, OTHER])
    answers.push((await a.links.status(node(2), addressOf(b), Buffer.alloc(0))).type);
  expect(answers).toEqual(['answer', 'answer', 'none']);
});
