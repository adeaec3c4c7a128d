import { join } from 'node:path';
import { root } from '../prepare.mjs';

/** The tools of the site, and their settings. */
export const SITE = join(root, 'scripts', 'site');
/** What TypeDoc has written. */
export const API_PAGES = join(SITE, 'generated', 'api');
/** What VitePress reads. Each page has the path that it has in the repository. */
export const PAGES = join(SITE, 'generated', 'pages');
