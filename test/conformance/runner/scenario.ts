import type { NodeProcess } from '../../../scripts/lib/node-process.mjs';
import type { ProcessCluster } from '../../support/process-cluster.ts';
import type { Trial } from './trial.ts';

/** A scenario that leaves the nodes alone. It throws the reason why the client fails it. */
export interface PlainScenario {
  /** The family, such as `producer` or `worker`, then a slash and a name. */
  readonly name: string;
  play(trial: Trial): Promise<void>;
}

/** Something that happens to each node in turn. */
export interface Fault {
  begin(nodes: ProcessCluster, node: NodeProcess): Promise<unknown>;
  end(nodes: ProcessCluster, node: NodeProcess): void;
}

/** A client at work while nodes fail. */
export interface Load {
  /** Adds a little work. The runner calls it several times a second. */
  step(): void;
  /** Waits until the client has done some new work. */
  progress(): Promise<void>;
  check(): Promise<void>;
}

/** All scenarios with the same fault run together, for all candidates. */
export interface FaultScenario {
  readonly name: string;
  readonly fault: Fault;
  start(trial: Trial): Promise<Load>;
}

export type Scenario = PlainScenario | FaultScenario;

/** Whether `word` is the scenario's family, its name in the family, or both with a slash. */
export const isNamed = ({ name }: Scenario, word: string): boolean =>
  [name, ...name.split('/')].includes(word);
