import { it } from 'vitest';
import { serveManyReaders, serveManyTopics } from '../../support/limit-loads.ts';

it('a node with 1,024 descriptors serves 1,000 written topics, and restarts', { timeout: 900_000 }, () =>
  serveManyTopics(1_024, 1_000),
);

it('5,000 readers on one Cluster open at once', { timeout: 300_000 }, () => serveManyReaders(5_000));
