import { devNull } from 'node:os';

export const DUMMY_SECRET = 'dummy-secret';

/** Variables that lead the AWS library to a port of this machine, and to no real account. */
export const awsVariables = (port: number): Record<string, string> => ({
  ...Object.fromEntries(
    Object.keys(process.env).flatMap((name) => (name.startsWith('AWS_') ? [[name, '']] : [])),
  ),
  AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
  AWS_REGION: 'us-east-1',
  AWS_ACCESS_KEY_ID: 'writer',
  AWS_SECRET_ACCESS_KEY: DUMMY_SECRET,
  AWS_EC2_METADATA_DISABLED: 'true',
  // Several tests wait for the error about a dead server.
  AWS_MAX_ATTEMPTS: '3',
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
});
