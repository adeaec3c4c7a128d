import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig, type MarkdownRenderer } from 'vitepress';
import { PAGES } from '../../lib/site/folders.mjs';
import { anchorOf, linksBySection } from '../../lib/site/markdown.mjs';

export default defineConfig({
  title: 'Seriatim',
  description: 'A replicated message broker that keeps order within each group',
  srcDir: PAGES,
  outDir: 'dist',
  cacheDir: 'generated/cache',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  metaChunk: true,
  markdown: {
    anchor: { slugify: anchorOf },
    attrs: { disable: true },
    linkify: false,
    config: adaptMarkdown,
  },
  // The index of the search is one large file, which is loaded only for a search.
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/' },
      { text: 'TypeScript API', link: '/api/' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: linksBySection(readFileSync(join(PAGES, 'docs', 'index.md'), 'utf8')),
    search: { provider: 'local', options: { detailedView: true } },
    outline: [2, 3],
  },
});

/** Draws diagrams, and keeps Vue from reading `{{ }}` in code. */
function adaptMarkdown({ renderer: { rules }, utils }: MarkdownRenderer): void {
  const { fence } = rules;
  rules.fence = (tokens, at, ...rest) => {
    const token = tokens[at];
    if (token?.info === 'mermaid') return `<Diagram source="${utils.escapeHtml(token.content)}" />`;
    return fence?.(tokens, at, ...rest) ?? '';
  };
  rules.code_inline = (tokens, at) => `<code v-pre>${utils.escapeHtml(tokens[at]?.content ?? '')}</code>`;
}
