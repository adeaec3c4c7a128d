/** Tells a broken link from a dead node, by comparing whom the nodes reach. */
import type { Finding } from '@seriatim/protocol';
import type { PathReport } from '../../contracts/cluster.ts';
import { finding } from './findings.ts';
import type { NodeReport } from './node-report.ts';

type Report = Pick<NodeReport, 'node' | 'paths'>;

const RUNBOOK = 21;
const CHECK = 'Check the network between their peer ports, in both directions.';
const ADVICE_WITH_DETOUR = `${CHECK} Restart no node.`;
const ADVICE_WITHOUT_DETOUR = `${CHECK} If you can't repair it soon, stop one of the two nodes, provided that a majority stays.`;

/** True if one of the reporting nodes has a path to this node. */
function isReached(reports: readonly Report[], node: number): boolean {
  return reports.some(({ paths = [] }) => paths.some((path) => path.node === node && path.type !== 'none'));
}

/** True if {@link linkFindings} explains why this node has sent no report. */
export function isBehindCutLink(reports: readonly Report[], node: number): boolean {
  const isMissed = ({ paths = [] }: Report): boolean =>
    paths.some((path) => path.node === node && path.type === 'none');
  return reports.some(isMissed) && isReached(reports, node);
}

/** One finding for each link that does not work although both of its nodes run. */
export function linkFindings(reports: readonly Report[]): Finding[] {
  const found = new Map<string, Finding>();
  for (const { node, paths = [] } of reports) {
    for (const path of paths) {
      if (path.type === 'direct' || !isReached(reports, path.node)) continue;
      const link = `node ${Math.min(node, path.node)} and node ${Math.max(node, path.node)}`;
      found.set(link, linkFinding(link, path));
    }
  }
  return [...found.values()];
}

function linkFinding(link: string, path: PathReport): Finding {
  const problem = `The link between ${link} does not work.`;
  return path.type === 'detour'
    ? finding(RUNBOOK, `${problem} Their traffic goes through node ${path.via}.`, ADVICE_WITH_DETOUR)
    : finding(
        RUNBOOK,
        `${problem} There is no detour, so calls between them fail.`,
        ADVICE_WITHOUT_DETOUR,
        true,
      );
}
