/** The SQS endpoint, as Python's AWS client uses it. */
import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { startSqsEndpoint } from '@seriatim/sqs';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { findProgram, missingTool, TOOLS_DIRECTORY } from '../../support/tools.ts';

it('boto3 sends, receives, extends and deletes, with signatures', async () => {
  const python = findProgram('python3');
  const env = { ...process.env, PYTHONPATH: join(TOOLS_DIRECTORY, 'python') };
  if (spawnSync(python, ['-c', 'import boto3'], { env }).status !== 0) throw missingTool('boto3');

  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  const accessKeys = { python: 'a-secret-of-this-test' };
  const signed = await startSqsEndpoint({ cluster: nodes.cluster, port: 0, accessKeys });
  onTestFinished(() => signed.close({ drainMilliseconds: 0 }));
  const args = [join(import.meta.dirname, 'boto3_client.py'), signed.url, 'python', accessKeys.python];
  expect((await promisify(execFile)(python, args, { env })).stdout).toBe('passed\n');
});
