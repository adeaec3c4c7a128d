import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { repository } from '../../support/source-files.ts';
import { findProgram } from '../../support/tools.ts';

export const RUBY_EXAMPLE: string = join(repository, 'examples', 'ruby');
export const RUBY_DRIVER: string = join(import.meta.dirname, 'ruby-driver.rb');

export async function buildDriver(): Promise<readonly string[]> {
  const generated = join(RUBY_EXAMPLE, 'generated');
  await mkdir(generated, { recursive: true });
  await promisify(execFile)(findProgram('grpc_tools_ruby_protoc'), [
    `--proto_path=${join(repository, 'proto')}`,
    `--ruby_out=${generated}`,
    `--grpc_out=${generated}`,
    'seriatim/v1/work.proto',
    'seriatim/v1/message.proto',
  ]);
  return [findProgram('ruby'), '-I', generated, RUBY_DRIVER];
}
