import { test } from 'vitest';
import { pathMistakes } from '../mistakes/paths.ts';
import { PathNodes } from './path-nodes.ts';

test.each(pathMistakes)('$title', ({ check }) => check({ PathNodes }));
