/** Fetches each peer from its registry into the cache, at its first use. */
import { join } from 'node:path';
import { repository } from '../../test/support/source-files.ts';
import { findProgram } from '../../test/support/tools.ts';
import { cached, run } from './cache.ts';
import type { Peer } from './rows.ts';

export const VERSIONS: Readonly<Record<Peer, string>> = { NATS: '2.15.3', Kafka: '4.4.0' };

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

function toolFor(peer: Peer, name: string, ...otherDirectories: string[]): string {
  try {
    return findProgram(name, otherDirectories);
  } catch {
    throw new Error(
      `${peer} needs ${name} on the PATH. Install it, or pass --without ${peer.toLowerCase()}.`,
    );
  }
}
