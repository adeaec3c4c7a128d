/** The release before this one. */
export const PREVIOUS = {
  commit: 'dd8aa05b8da7d79ddf791ab3c452d79341e34e20',
  version: '0.2.0',
  level: 10,
} as const;
