import { QUICK_EXPIRY, retain } from '../operations/actions.ts';
import { type Clients, unlessRefused } from '../operations/clients.ts';
import { CALL_EFFECTS, CALLS, isRemoved, type Stored } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import { checkCalls } from './call-checker.ts';
import { type CallIntervention, type CallOutcome, forgetSince } from './call-history.ts';
import { Callers, type Order, partOf, TELLER, type Way } from './callers.ts';
import { type Errand, encodeErrand, errandOf, Teller } from './teller.ts';

/** Ids end during a run with the short window, and never with the long one. */
export const SHORT_WINDOW_MILLISECONDS = 5_000;
const LONG_WINDOW_MILLISECONDS = 3_600_000;
/** With these codes, a repeat has its final answer. */
const FINAL_CODES: readonly (string | undefined)[] = [undefined, 'NO_REPLY', 'ID_REUSED'];

/** A topic of its own, with callers that repeat their ids, and a handler that replies. */
export class CallScene {
  readonly scene: Scene;
  readonly callers: Callers;
  readonly teller: Teller;
  readonly windowMilliseconds: number;
  /** All that have an id, in the order of their first attempts. */
  readonly orders: Order[] = [];
  #interventions: CallIntervention[] = [];
  /** For each order, how often each fault had come before it. */
  readonly #faultsBefore = new Map<Order, Readonly<Record<string, number>>>();
  #names = 0;

  constructor(scene: Scene) {
    this.scene = scene;
    this.callers = new Callers(scene);
    this.teller = new Teller(scene);
    this.windowMilliseconds = scene.random.pick([SHORT_WINDOW_MILLISECONDS, LONG_WINDOW_MILLISECONDS]);
  }

  /** Creates the topics, and lets all consumer processes work on them. */
  async open(): Promise<void> {
    const { scene } = this;
    const { topics, subscriptions } = scene.clients.admin;
    await topics.create({ name: CALLS, partitions: 2, compress: 1, ...QUICK_EXPIRY });
    await topics.create({ name: CALL_EFFECTS, partitions: 1, compress: 1, ...QUICK_EXPIRY });
    for (const topic of [CALLS, CALL_EFFECTS]) await retain(scene, topic, 3_600_000);
    await subscriptions.create({
      topic: CALLS,
      name: TELLER,
      steps: true,
      emitsTo: [CALL_EFFECTS],
      maxDeliveries: 100,
      backoff: 50,
      lease: 1_000,
    });
    scene.programs.push((worker) => this.teller.work(worker));
    for (const worker of scene.consumers) this.teller.work(worker);
    await this.#setWindow();
  }

  async #setWindow(): Promise<void> {
    const { scene } = this;
    await scene.until('window', async () => {
      await scene.clients.admin.topics.alter(CALLS, { idWindow: `${this.windowMilliseconds}ms` });
      return undefined;
    });
    // Each node must know the window before the first id.
    await scene.sleep(1_000);
    this.callers.hasCuts = scene.random.chance(0.3);
  }

  /** A name that no id or group has had. */
  newName(prefix: string): string {
    return `${prefix}-${++this.#names}`;
  }

  /** Makes an order with a new id, and sends nothing. */
  order(group: string, kind?: Errand['kind'], length = 1): Order {
    const id = this.newName('id');
    const chosen = kind ?? this.scene.random.pick(['keep', 'keep', 'clear', 'clear', 'silent'] as const);
    const values = Array.from({ length }, (_, part) => encodeErrand({ id: partOf(id, part), kind: chosen }));
    return { group, id, values };
  }

  /** Makes the first attempt of an order. */
  begin(order: Order, way: Way = this.#anyWay(order), caller?: Clients): Promise<CallOutcome> {
    this.orders.push(order);
    this.#faultsBefore.set(order, { ...this.scene.counts });
    return this.callers.attempt(order, way, caller);
  }

  /**
   * Makes another attempt. If that is answered and the order is still stored once, it counts
   * `meeting`, and what else has happened since the order was stored.
   */
  async repeat(order: Order, meeting?: string, way: Way = this.#anyWay(order)): Promise<CallOutcome> {
    const meetings = [...this.#meetings(order), ...(meeting === undefined ? [] : [meeting])];
    const outcome = await this.callers.attempt(order, way);
    const isAnswered = outcome.receipt !== undefined || outcome.reply !== undefined;
    if (isAnswered && this.copies(order).length === 1)
      for (const name of ['repeats', ...meetings]) this.scene.count(name);
    return outcome;
  }

  /** The stored copies of an order's first message. */
  copies({ group, id }: Order): Stored[] {
    return this.scene.ledger.of(group, CALLS).filter(({ value }) => errandOf(value).id === partOf(id, 0));
  }

  /** True if the group sleeps, with a lasting record or without one. */
  isAsleep(group: string): boolean {
    const { ledger } = this.scene;
    const sleptAfterLast = ledger.of(group, CALLS).at(-1)?.sleptAfter === true;
    return sleptAfterLast || ledger.sleepers.current(CALLS, group) !== undefined;
  }

  /** Tells the checker of an operator's call. */
  async intervene(
    type: CallIntervention['type'],
    group: string | null,
    call: Promise<unknown>,
  ): Promise<void> {
    const { scene } = this;
    const intervention = {
      type,
      group,
      from: scene.now,
      until: Number.POSITIVE_INFINITY,
      isConfirmed: false,
    };
    this.#interventions.push(intervention);
    await scene.within(intervention, call);
    intervention.isConfirmed = true;
  }

  /** Repeats each order until it has its answer, checks all rules, and lets the groups end. */
  async close(meeting?: string): Promise<void> {
    const { scene } = this;
    this.callers.hasCuts = false;
    this.teller.poisoned.clear();
    await this.#drain();
    const answer = (order: Order): Promise<void> =>
      scene.until('no answer', async () => {
        const { code } = await this.repeat(order, this.copies(order).length > 0 ? meeting : undefined);
        return FINAL_CODES.includes(code) ? undefined : `${order.id} of ${order.group} gets ${code}`;
      });
    await Promise.all(this.orders.map(answer));
    await this.#drain();
    if (scene.world.faults.length === 0) this.#check();
    await this.#release();
  }

  /** Forgets the calls since the backup began, and lets new processes work on the restored node. */
  rollBack(backup: { readonly from: number; readonly until: number }): void {
    const { scene, callers } = this;
    callers.crashAll();
    callers.attempts = forgetSince(callers.attempts, backup.from);
    this.#interventions = this.#interventions.filter(({ from }) => from <= backup.until);
    for (const one of this.#interventions) one.isConfirmed &&= one.until < backup.from;
    scene.count('idsUndone', this.orders.filter((order) => this.copies(order).length === 0).length);
    this.teller.work(scene.clients);
  }

  #anyWay({ values }: Order): Way {
    return values.length > 1 ? 'send' : this.scene.random.pick(['call', 'call', 'raw', 'send'] as const);
  }

  #meetings(order: Order): string[] {
    const { counts, ledger } = this.scene;
    const [first] = this.copies(order);
    if (first === undefined) return [];
    const before = this.#faultsBefore.get(order);
    const hasHad = (...faults: string[]): boolean => faults.some((name) => counts[name] !== before?.[name]);
    const met = {
      repeatsAfterRemoval: isRemoved(first),
      repeatsAfterNewStay: ledger.of(order.group, CALLS).at(-1)?.partition !== first.partition,
      repeatsAfterKill: hasHad('kill', 'powerCut', 'killsAfterCommit'),
      repeatsAfterNewNode: hasHad('nodesWiped', 'nodesReplaced'),
    };
    return Object.entries(met).flatMap(([name, has]) => (has ? name : []));
  }

  /** Waits until nothing is unsettled or unsent. */
  async #drain(): Promise<void> {
    const { scene } = this;
    const { groups, subscriptions } = scene.clients.admin;
    const stored = (): number => scene.ledger.all(CALLS).length;
    await scene.until('no loss', async () => {
      const before = stored();
      const { partitions } = await subscriptions.get(CALLS, TELLER);
      const busy = partitions.find(({ code, unsettled, unsent }) => code !== '' || unsettled > 0 || unsent);
      for (const group of busy ? scene.ledger.groups(CALLS) : [])
        await groups.resolve(CALLS, TELLER, group, { type: 'retry' }).catch(unlessRefused);
      if (busy) return `the subscription of calls is not done: ${JSON.stringify(busy)}`;
      return stored() > before ? 'calls still arrive' : undefined;
    });
  }

  #check(): void {
    const { ledger, timers, world } = this.scene;
    const stored = ledger.all(CALLS).map((message) => ({
      ...message,
      id: errandOf(message.value).id,
      from: message.stampedAfter,
      until: message.storedAt,
    }));
    const { attempts } = this.callers;
    world.faults.push(
      ...checkCalls({
        // A single node can't know that its clock is wrong.
        windowMilliseconds: timers.isTimeLost ? 0 : this.windowMilliseconds,
        attempts,
        stored,
        effects: this.teller.effects(),
        interventions: this.#interventions,
      }),
    );
    this.scene.count('replies', attempts.filter(({ reply }) => reply !== undefined).length);
    for (const code of ['ID_REUSED', 'GROUP_BLOCKED', 'NO_REPLY'])
      this.scene.count(code, attempts.filter((attempt) => attempt.code === code).length);
  }

  /** The ids must end by themselves: after a last step, or after a deletion and a shorter window. */
  async #release(): Promise<void> {
    const { scene } = this;
    const retry = (run: () => Promise<unknown>): Promise<void> =>
      scene.until('left over', () => run().then(() => undefined));
    const endByThemselves = this.windowMilliseconds === SHORT_WINDOW_MILLISECONDS && !scene.timers.isTimeLost;
    for (const group of scene.ledger.groups(CALLS)) {
      if (endByThemselves)
        await scene.until('left over', async () => {
          const { code } = await this.callers.attempt(this.order(group, 'clear'), 'call');
          return code && `the state of ${group} is not cleared: ${code}`;
        });
      else
        await retry(() => this.intervene('deletion', group, scene.clients.admin.groups.delete(CALLS, group)));
    }
    await retry(() =>
      scene.clients.admin.topics.alter(CALLS, { idWindow: `${SHORT_WINDOW_MILLISECONDS}ms` }),
    );
    for (const topic of [CALLS, CALL_EFFECTS]) await retry(() => retain(scene, topic, 500));
  }
}
