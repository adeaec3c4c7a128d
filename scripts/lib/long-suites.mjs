/** The order in which CI runs the suites of `test/long`, for as long as it has time. */
import { spawnSync } from 'node:child_process';
import { root } from './prepare.mjs';

/** So many of the last commits count as the change. */
const COMMITS_MAX = 30;

/**
 * The paths that are near each suite, besides its own folder. The narrow subjects come first,
 * because the earlier row wins a tie.
 * @type {Record<string, RegExp>}
 */
export const NEAR = {
  backup: /backup|restore/,
  sqs: /sqs/,
  postgres: /postgres/,
  kubernetes: /^cluster\/(helm|kubernetes)|readiness|joining/,
  release: /^scripts\/(lib\/)?(release|artefacts|(set-)?version)|pom\.xml|pyproject/,
  site: /^scripts\/(docs|(lib\/)?site)/,
  java: /java/,
  console:
    /console|overview|metrics|prometheus|grafana|opentelemetry|^examples\/checkout|src\/web\/|build\/read\.md/,
  security: /\/(access|net|proxies)\/|security|certificates|credentials|handshake/,
  subscriptions: /\/(dispatch|operator)\/|subscription/,
  consumers: /\/consumer?\/|^packages\/work\/|relay|hand-over/,
  ledger: /\/(steps|timers|calls?|replies|ids|testing|entity)\//,
  limits: /\/(server|net)\/|quota|heap-/,
  damage: /^packages\/(storage|bytes)\/|\/disk\/|damage/,
  installers: /^package\.json|^pnpm-|^scripts\/(lib\/)?(pack|prepare|carried)/,
  packaging: /package\.json|\/src\/index\.ts|^scripts\/(lib\/)?(pack|bundle|carried)/,
  membership: /\/meta\/model|\/member\//,
  rolling: /codec|\/peer\/|legacy/,
  failover: /^packages\/(multi)?raft\/|\/(peer|fitness|connection|producer|append)\//,
  chaos: /^packages\/(multi)?raft\/|\/(moves|routes|expiry|meta)\/|partition\/state\//,
  conformance: /^(clients|proto|packages\/work|test\/conformance|examples\/ruby)\//,
  programs:
    /^(examples|packages\/cli|clients\/(go|python))\/|\/node\/(program|config)\/|^scripts\/start|\/server\/http/,
  integration: /\/(api|control|partition-calls|read|reader|retention|sleep|admin)\//,
};

/** Pages and the tests of other folders put no suite first. The site waits for its turn. */
const NEAR_NOTHING = /\.md$|^(docs|bench|test\/(quick|always|long)|packages\/[^/]+\/test)\//;

/**
 * The suites near the newest change come first. Then the one whose turn it is, so that older
 * changes keep no suite from running. Then those near older changes, and the other turns.
 * @param {readonly (readonly string[])[]} commits the paths of each one, the newest first
 * @param {number} turn any whole number
 * @returns {string[]} all suites
 */
export function orderOfLongSuites(commits, turn) {
  const names = Object.keys(NEAR);
  const first = turn % names.length;
  const turns = [...names.slice(first), ...names.slice(0, first)];
  const [nearest = [], ...older] = commits.map(suitesNear).filter((suites) => suites.length > 0);
  return [...new Set([...nearest, ...turns.slice(0, 1), ...older.flat(), ...turns])];
}

/**
 * @param {readonly string[]} paths
 * @returns {string[]} those with the most paths come first
 */
function suitesNear(paths) {
  const countOf = (/** @type {string} */ name) =>
    paths.filter((path) =>
      NEAR_NOTHING.test(path) ? path.startsWith(`test/long/${name}/`) : NEAR[name]?.test(path),
    ).length;
  const near = Object.keys(NEAR)
    .filter((name) => countOf(name) > 0)
    .sort((a, b) => countOf(b) - countOf(a));
  const changesProduct = paths.some((path) => /^packages\/[^/]+\/src\//.test(path));
  return near.length === 0 && changesProduct ? ['integration'] : near;
}

/**
 * @param {string} clone
 * @returns {string[][]} the paths of the last commits, the newest first; none without git
 */
export function lastCommits(clone = root) {
  // The first commit of a shallow clone has no parent, and would seem to change every file.
  const log = ['log', `-${COMMITS_MAX}`, '--min-parents=1', '--no-merges', '--name-only', '--format=%x00'];
  const { status, stdout } = spawnSync('git', log, { cwd: clone, encoding: 'utf8' });
  if (status !== 0) return [];
  return stdout
    .split('\0')
    .slice(1)
    .map((commit) => commit.split('\n').filter(Boolean));
}
