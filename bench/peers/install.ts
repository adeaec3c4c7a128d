/** Finds the peers' programs. It fetches those that have a registry at their first use. */
import { execFileSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findPostgres } from '../../test/support/servers.ts';
import { repository } from '../../test/support/source-files.ts';
import { findProgram } from '../../test/support/tools.ts';
import { cached, run } from './cache.ts';
import type { CallPeer } from './counters/rows.ts';
import type { Peer } from './rows.ts';

export const VERSIONS = { NATS: '2.15.3', Kafka: '4.4.0', Restate: '1.7.12' } as const;
const RESTATE_SDK_VERSION = '1.17.2';
/** The package without a platform in its name reports each install to a third party. */
export const RESTATE_SERVER: string = `@restatedev/restate-server-linux-${process.arch}`;

export function versionOf(peer: Peer | CallPeer): string {
  if (peer !== 'PostgreSQL') return VERSIONS[peer];
  return execFileSync(findPostgres(), ['--version'], { encoding: 'utf8' }).split(/\s/)[2] ?? '';
}

/** Returns the path of the server's program. */
export function installNats(): string {
  const folder = cached(`nats-${VERSIONS.NATS}`, (target) => {
    const module = `github.com/nats-io/nats-server/v2@v${VERSIONS.NATS}`;
    run(toolFor('NATS', 'go', '/usr/local/go/bin'), ['install', module], { variables: { GOBIN: target } });
  });
  return join(folder, 'nats-server');
}

/** Returns the command that runs Java with Kafka's libraries. */
export function installKafka(): readonly string[] {
  const java = toolFor('Kafka', 'java');
  // Java runs the client from its source, and only a JDK has the compiler for that.
  toolFor('Kafka', 'javac');
  const folder = cached(`kafka-${VERSIONS.Kafka}`, (target) =>
    run(toolFor('Kafka', 'mvn'), [
      '--batch-mode',
      '--quiet',
      `--file=${join(repository, 'bench/peers/kafka-pom.xml')}`,
      `-Dkafka.version=${VERSIONS.Kafka}`,
      `-DoutputDirectory=${target}`,
      'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies',
    ]),
  );
  return [java, '-cp', join(folder, '*')];
}

/** Returns a folder whose `node_modules` has the server and the SDK. */
export function installRestate(): string {
  return cached(`restate-${VERSIONS.Restate}-${RESTATE_SDK_VERSION}`, (target) => {
    const packages = [
      `${RESTATE_SERVER}@${VERSIONS.Restate}`,
      `@restatedev/restate-sdk@${RESTATE_SDK_VERSION}`,
    ];
    const options = [`--prefix=${target}`, '--ignore-scripts', '--no-audit', '--no-fund'];
    run(toolFor('Restate', 'npm'), ['install', ...options, ...packages], { cwd: target });
  });
}

/** The directory of the system's own PostgreSQL, which the tests use too. */
export function postgresPrograms(): string {
  try {
    return dirname(realpathSync(findPostgres()));
  } catch {
    throw new Error('PostgreSQL is missing. Install the package postgresql, or pass --without postgresql.');
  }
}

function toolFor(peer: Peer | CallPeer, name: string, ...otherDirectories: string[]): string {
  try {
    return findProgram(name, otherDirectories);
  } catch {
    throw new Error(
      `${peer} needs ${name} on the PATH. Install it, or pass --without ${peer.toLowerCase()}.`,
    );
  }
}
