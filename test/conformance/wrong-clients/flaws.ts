/** Mistakes that real clients make, the scenario that finds each, and the reason that it gives. */
export const FLAWS = {
  'retries without a producer id': {
    scenario: 'producer/lost-answer',
    reason: /^the history checker found \d+ duplicated/,
  },
  'sends on after a failure': {
    scenario: 'producer/order-after-failure',
    reason: /^a send behind a failed one should fail with EARLIER_FAILED .* but it succeeded$/,
  },
  'reports a timeout as not applied': {
    scenario: 'producer/unknown-outcome',
    reason: /should be "unknown", but is "not-applied"$/,
  },
  'answers before its handler ends': {
    scenario: 'worker/reject',
    reason: /^the group of the bad message should be .*"parked".* but is .*"drained"/,
  },
  'never reconnects': {
    scenario: 'worker/broken-connection',
    reason: /^waited \d+ s for a task with later #1$/,
  },
  'does not watch heartbeats': {
    scenario: 'worker/silent-connection',
    reason: /^waited \d+ s for the handler to be cancelled on a silent connection$/,
  },
} as const;

export type Flaw = keyof typeof FLAWS | 'none';
