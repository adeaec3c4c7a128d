import type { Mark } from '../batch.ts';

/** From this feature level on, a broker keeps a topic's former settings. */
const FORMER_SETTINGS_LEVEL = 9;

/** False for a mark from before that level. The broker can't judge the age of its send. */
export const hasCheckableAge = ({ before }: Mark): boolean => before.featureLevel >= FORMER_SETTINGS_LEVEL;
