import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { repository } from '../support/source-files.ts';

const TOOLS = ['helm', 'kubectl', 'etcd', 'kube-apiserver', 'kube-controller-manager'];
const PACKAGES = ['kubernetes-helm=4.2', 'kubernetes-server=1.34', 'kubernetes-client=1.34', 'etcd'];
const PREFIX = join(repository, 'node_modules', '.cache', 'kubernetes');
const INSTALL_MILLISECONDS_MAX = 400_000;

/**
 * Puts Helm and the programs of Kubernetes on the PATH, from conda-forge if they are missing. If
 * that fails, this throws in continuous integration, and elsewhere says so and gives false.
 */
export function provideTools(): boolean {
  const path = [join(PREFIX, 'bin'), ...(process.env['PATH'] ?? '').split(delimiter)];
  process.env['PATH'] = path.join(delimiter);
  if (TOOLS.every((tool) => path.some((directory) => existsSync(join(directory, tool))))) return true;
  try {
    const args = ['create', '-y', '-q', '-p', PREFIX, '-c', 'conda-forge', ...PACKAGES];
    execFileSync('micromamba', args, { stdio: 'pipe', timeout: INSTALL_MILLISECONDS_MAX });
    return true;
  } catch (error) {
    const reason = `install micromamba, or all of ${TOOLS.join(', ')}`;
    if (process.env['CI'] !== undefined) throw new Error(reason, { cause: error });
    console.warn(`\n!!! The Helm chart is NOT tested: ${reason}\n`);
    return false;
  }
}
