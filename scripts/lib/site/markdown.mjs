/** Adapts plain Markdown, which must also read well in the repository, to the site. */

/** @type {Readonly<Record<string, string>>} */
const TABS = { js: 'JavaScript', ts: 'TypeScript', go: 'Go', python: 'Python', java: 'Java' };
const BLOCK = (/** @type {string} */ language) => `\`\`\`(?:${language})\\n(?:(?!\`\`\`).*\\n)*\`\`\`\\n`;
const FOUR_LANGUAGES = new RegExp(`^${['js|ts', 'go', 'python', 'java'].map(BLOCK).join('\\n*')}`, 'gm');
/** Matches code too, so that links in code stay as they are. Captures a link's text and target. */
const CODE_OR_LINK = /^ *```[\s\S]*?^ *```|`[^`]*`|\[((?:`[^`]*`|[^[\]`])*)\]\(([^)\s]+)\)/gm;

/**
 * Turns adjacent code blocks in the four languages into tabs.
 * @param {string} page
 * @returns {string}
 */
export function withTabs(page) {
  return page.replace(FOUR_LANGUAGES, (blocks) => {
    const titled = blocks.replace(/^```(\w+)$/gm, (fence, language) => `${fence} [${TABS[language]}]`);
    return `::: code-group\n${titled}:::\n`;
  });
}

/**
 * Changes the target of each link to another file.
 * @param {string} page
 * @param {(target: string, text: string) => string} change
 * @returns {string}
 */
export function withTargets(page, change) {
  return page.replace(CODE_OR_LINK, (all, text, target) =>
    target === undefined || /^(?:#|[a-z]+:)/.test(target) ? all : `[${text}](${change(target, text)})`,
  );
}

/**
 * The anchor that GitHub gives a heading. Alerts link to these.
 * @param {string} heading
 * @returns {string}
 */
export const anchorOf = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\w\- ]/g, '')
    .replaceAll(' ', '-');

/**
 * The links under each heading of the second level.
 * @public for the sidebar in scripts/site, which is another workspace
 * @param {string} page
 * @returns {{ text: string, items: { text: string, link: string }[] }[]}
 */
export function linksBySection(page) {
  return page
    .split(/^## /m)
    .slice(1)
    .map((section) => ({
      text: section.slice(0, section.indexOf('\n')),
      items: [...section.matchAll(CODE_OR_LINK)].flatMap(([, text, link]) =>
        text && link ? { text, link } : [],
      ),
    }));
}
