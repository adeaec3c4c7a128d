import { RejectMessage } from '@seriatim/client';
import { type Clients, REPORTED_EVENTS } from '../operations/clients.ts';
import { CALL_EFFECTS, CALLS } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import type { CallEffect } from './call-history.ts';
import { TELLER } from './callers.ts';

/** The value of a message. */
export interface Errand {
  readonly id: string;
  /** `keep` sets the group's state, and the others clear it. `silent` gets no reply. */
  readonly kind: 'keep' | 'clear' | 'silent' | 'other';
}

/** The padding fills segments, so that retention has some to remove. */
export const encodeErrand = (errand: Errand): string => JSON.stringify(errand).padEnd(300);
export const errandOf = (value: string): Errand => JSON.parse(value);

/**
 * The handler that answers calls. Each of its runs has a reply of its own, and emits it too. So the
 * topic of these emits shows which runs were committed.
 */
export class Teller {
  /** The handler rejects the messages of these groups. */
  readonly poisoned: Set<string> = new Set();
  readonly #scene: Scene;
  readonly #runs = new Map<string, CallEffect>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** Runs the handler until the process of these clients is killed. */
  work({ cluster, process }: Clients): void {
    const scene = this.#scene;
    const { random, world } = scene;
    const consumer = cluster.consumer({ topic: CALLS, subscription: TELLER, name: 'worker', steps: true });
    for (const event of REPORTED_EVENTS) consumer.events.on(event, () => {});
    const running = consumer.run(async ({ group, partition, offset, value }, step) => {
      const { id, kind } = errandOf(`${value}`);
      if (this.poisoned.has(group)) throw new RejectMessage('poison');
      const name = `run ${this.#runs.size} for ${id}`;
      const reply = kind === 'silent' ? undefined : name;
      this.#runs.set(name, { partition, offset, at: scene.now, reply });
      world.note(`${name} at ${partition}/${offset}`);
      if (reply !== undefined) step.reply(reply);
      if (kind === 'keep') step.set(name);
      else step.clear();
      step.emit(CALL_EFFECTS, { group, value: name });
      if (random.chance(0.3)) await process.sleep(random.exponential(20));
      if (scene.handlersFail && random.chance(0.05)) throw new Error('flaky');
    });
    running.catch((error: Error) => world.faults.push(`consumer: ${error.stack}`));
  }

  /** The committed runs, in their order for each group. */
  effects(): CallEffect[] {
    return this.#scene.ledger.all(CALL_EFFECTS).flatMap(({ value }) => this.#runs.get(value) ?? []);
  }
}
