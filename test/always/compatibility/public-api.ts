/** The public API as a list of lines, and its comparison with the recorded list. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { commandLines, protoLines, scriptLines, settingLines } from './declared-api.ts';
import { exportedTypes, type Offer } from './exported-types.ts';
import { servedLines } from './served-api.ts';

export const RECORD_FILE: string = fileURLToPath(new URL('public-api.txt', import.meta.url));

export const recordedLines = (): string[] => readFileSync(RECORD_FILE, 'utf8').split('\n').filter(Boolean);

/** What the built checkout `root` offers. It starts one node of this checkout. */
export async function offerOf(root: string): Promise<Offer> {
  const { lines, implied } = exportedTypes(root);
  const declared = [protoLines(root), await commandLines(root), await settingLines(root), scriptLines(root)];
  const cluster = await ProcessCluster.start({ nodes: 1 });
  try {
    const served = await servedLines(root, {
      endpoint: cluster.endpoints[0] as string,
      httpAddress: `127.0.0.1:${cluster.ports[0]?.http}`,
      directory: cluster.directory,
    });
    return { lines: [...lines, ...declared.flat(), ...served], implied };
  } finally {
    await cluster.destroy();
  }
}

/** The recorded lines that are not true any more. To require less than before is no break. */
export function brokenLines(recorded: readonly string[], { lines, implied }: Offer): string[] {
  const offered = new Set([...lines, ...implied]);
  const requirements = [...offered].map(requirementOf).filter((one) => one !== null);
  return recorded.filter((line) => {
    if (offered.has(line)) return false;
    const then = requirementOf(line);
    return !requirements.some(
      ({ path, names }) => path === then?.path && names.every((name) => then.names.includes(name)),
    );
  });
}

function requirementOf(line: string): { readonly path: string; readonly names: readonly string[] } | null {
  const [, path, names = ''] = /^(.*) requires \{(.*)\}$/.exec(line) ?? [];
  return path === undefined ? null : { path, names: names.split(',').filter(Boolean) };
}
