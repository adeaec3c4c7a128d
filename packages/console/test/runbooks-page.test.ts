import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');

test('a node serves each section about renewals under an address of its own', () => {
  const page = read('../../broker/dist/console/runbooks.html');
  const titles = read('../../../docs/operating/renewals.md').match(/(?<=^#+ ).+$/gm) ?? [];
  expect(titles).toContain('Renew credentials');
  for (const title of titles) {
    const id = title.toLowerCase().replaceAll(' ', '-');
    expect(page.match(new RegExp(` id="${id}"`, 'g')) ?? [], title).toHaveLength(1);
  }
});
