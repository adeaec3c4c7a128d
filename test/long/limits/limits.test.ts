/** limits.proof.ts has the same loads at full size. */
import { it } from 'vitest';
import { serveManyReaders, serveManyTopics } from '../../support/limit-loads.ts';

it('a node serves more partitions than it may open files, and restarts', () => serveManyTopics(256, 40));

it('a cluster has more readers than a connection has streams, and sends', () => serveManyReaders(1_100));
