import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { installJavaClient, JAVA_CLIENT, JVM_FLAGS } from '../../support/java-library.ts';
import { findProgram } from '../../support/tools.ts';

export async function buildDriver(): Promise<readonly string[]> {
  await installJavaClient();
  const classpath = readFileSync(join(JAVA_CLIENT, 'target', 'driver.classpath'), 'utf8');
  const memory = ['-Xms16m', '-Xmx256m', '-XX:-UsePerfData'];
  return [findProgram('java'), ...JVM_FLAGS, ...memory, '-cp', classpath, 'seriatim.driver.Driver'];
}
