import type { SeriatimError } from '@seriatim/client';
import { Attempts } from '@seriatim/protocol/attempts';
import { type Cuts, NO_CUTS } from '../nodes/cut-transport.ts';
import { Clients, SUBSCRIPTION, unlessRefused } from '../operations/clients.ts';
import { REUSED } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import { collect } from './views.ts';

const LATE_CUTS: Cuts = { answer: 0.02, request: 0.15, late: 1, lateMillisecondsMax: 8_000 };
const GROUP = 'again';
/** The mean pause between two looks, and the chance of a change in it. */
const PAUSE_MILLISECONDS = 100;
const CHANGE_CHANCE = 0.6;

/**
 * A client that deletes a topic, a subscription and a group, and uses their names again. Some of
 * its requests arrive much later. It makes one call at a time, so it knows what must exist.
 */
export class ReusedNames {
  readonly #scene: Scene;
  readonly #clients: Clients;
  /** After a failed change the client can't know what exists, so it takes another topic name. */
  #failures = 0;
  #subscriptionId = 0;
  #values: string[] = [];
  #sent = 0;
  #cuts = NO_CUTS;

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#clients = new Clients(scene.world, scene.random.fork('names'), () => this.#cuts);
    this.#clients.transport.attempts = new Attempts('reused-names');
  }

  get #topic(): string {
    return `${REUSED}-${this.#failures}`;
  }

  async run(goesOn: () => boolean): Promise<void> {
    const scene = this.#scene;
    const cuts = scene.random.pick([NO_CUTS, LATE_CUTS, LATE_CUTS]);
    for (; goesOn(); this.#failures++) {
      await this.#useTopic(cuts, goesOn).catch(unlessRefused);
      await this.#clients.admin.topics.delete(this.#topic).catch(unlessRefused);
    }
    scene.count('lateRequests', this.#clients.transport.late);
  }

  async #useTopic(cuts: Cuts, goesOn: () => boolean): Promise<void> {
    const scene = this.#scene;
    await this.#create();
    while (goesOn()) {
      this.#cuts = cuts;
      if (scene.random.chance(CHANGE_CHANCE)) await this.#change();
      this.#cuts = NO_CUTS;
      await scene.sleep(scene.random.exponential(PAUSE_MILLISECONDS));
      const effect = await this.#look().catch((error: SeriatimError) => this.#checkRefusal(error));
      if (effect === undefined) continue;
      scene.world.note(`late effect: ${effect}`);
      scene.world.faults.push(`late effect: ${effect}`);
      return;
    }
  }

  async #change(): Promise<void> {
    const { admin } = this.#clients;
    const kind = this.#scene.random.pick(['topic', 'subscription', 'subscription', 'group', 'message']);
    this.#scene.world.note(`> a new ${kind} in ${this.#topic}`);
    if (kind === 'topic') {
      await admin.topics.delete(this.#topic);
      await this.#create();
    } else if (kind === 'subscription') {
      await admin.subscriptions.delete(this.#topic, SUBSCRIPTION);
      await this.#subscribe();
    } else if (kind === 'group') {
      await admin.groups.delete(this.#topic, GROUP);
      this.#values = [];
      await this.#send();
    } else return this.#send();
    this.#scene.count('namesReused');
  }

  async #create(): Promise<void> {
    await this.#clients.admin.topics.create({ name: this.#topic, partitions: 1, compress: 1 });
    this.#values = [];
    await this.#send();
    await this.#subscribe();
  }

  async #subscribe(): Promise<void> {
    const { id } = await this.#clients.admin.subscriptions.create({ topic: this.#topic, name: SUBSCRIPTION });
    this.#subscriptionId = id;
  }

  async #send(): Promise<void> {
    const value = `${++this.#sent}`;
    await this.#clients.producer.send(this.#topic, { group: GROUP, value });
    this.#values.push(value);
  }

  /** Describes what has changed without a call. */
  async #look(): Promise<string | undefined> {
    const { admin, cluster } = this.#clients;
    await admin.groups.get(this.#topic, SUBSCRIPTION, GROUP);
    const messages = await collect(cluster.reader().read({ topic: this.#topic, untilEnd: true }));
    const found = messages.map(({ value }) => value).join();
    if (found !== this.#values.join()) return `${this.#topic} has [${found}], not [${this.#values}]`;
    return undefined;
  }

  /** No node may deny what exists. If it is gone or going, this describes the late effect. */
  #checkRefusal(error: SeriatimError): string | undefined {
    if (error.code === 'UNKNOWN_GROUP') return error.message;
    if (error.code !== 'UNKNOWN_TOPIC' && error.code !== 'UNKNOWN_SUBSCRIPTION') return unlessRefused(error);
    const { faults, nodes } = this.#scene.world;
    const [newest] = [...nodes.values()]
      .map(({ state }) => state)
      .sort((a, b) => b.appliedIndex - a.appliedIndex);
    const topic = newest?.topic(this.#topic);
    const exists =
      topic !== undefined && newest?.subscriptions(topic.id).some(({ id }) => id === this.#subscriptionId);
    const isBeingDeleted = newest
      ?.operations()
      .some((one) => one.kind === 'deleteSubscription' && one.subscription === this.#subscriptionId);
    if (!exists || (isBeingDeleted && error.code === 'UNKNOWN_SUBSCRIPTION')) return error.message;
    faults.push(`denied: ${this.#topic} and its subscription exist, but a call gets "${error.message}"`);
    return undefined;
  }
}
