/** The application, in two releases. It sets no option, and never looks for repeats. */
/** @import { Cluster, EntityHandlers, EntitySelf } from '@seriatim/client' */
import { Refusal } from '@seriatim/client';
import { z } from 'zod';

export const TOPIC = 'wallets';
export const HOLD_MILLISECONDS = 1_000;
/** @typedef {'old' | 'new'} Release */

const Amount = z.object({ cents: z.int().positive() });
/** The payee can be any text, so the entity has to refuse what is no key. */
const Payment = Amount.extend({ to: z.string() });
const Hold = z.object({ name: z.string() });
/** No two steps have the same slip. */
const Slip = z.object({ sequence: z.int(), timestamp: z.number(), release: z.string() });
/** @typedef {z.output<typeof Slip>} Slip */

const OldWallet = z.object({
  cents: z.int(),
  deposited: z.int(),
  holds: z.record(z.string(), z.int()),
  timeouts: z.int(),
});
const Wallet = OldWallet.extend({ gifts: z.int().default(0) });
/** @typedef {z.output<typeof Wallet>} Wallet */
export const EMPTY = { cents: 0, deposited: 0, holds: {}, timeouts: 0 };

const OLD = {
  state: OldWallet.default(EMPTY),
  methods: {
    deposit: { input: Amount, output: Slip },
    transfer: { input: Payment, output: Slip },
    hold: { input: Hold.extend(Amount.shape), output: Slip },
    capture: { input: Hold, output: Slip },
    faulty: { input: Amount },
    credit: { input: Amount, internal: true },
    expire: { input: Hold, internal: true },
  },
};

export const NEW = {
  state: Wallet.default({ ...EMPTY, gifts: 0 }),
  methods: {
    ...OLD.methods,
    sendGift: { input: Payment, output: Slip },
    receiveGift: { input: Amount, internal: true },
  },
};

export const DEFINITIONS = { old: OLD, new: NEW };

/** @typedef {Pick<EntitySelf<typeof OLD>, 'state' | 'sequence' | 'timestamp'>} Self */

/**
 * @param {Cluster} cluster
 * @param {Release} release
 */
export function serveWallets(cluster, release) {
  /** @type {(self: Self) => Slip} */
  const slip = ({ sequence, timestamp }) => ({ sequence, timestamp, release });
  // It refuses last, so that each refusal has effects to drop.
  /** @type {(self: Self, cents: number) => Slip} */
  const debit = (self, cents) => {
    self.state.cents -= cents;
    if (self.state.cents < 0) throw new Refusal(`message ${self.sequence} lacks money`, { code: 'NO_MONEY' });
    return slip(self);
  };
  /** @type {EntityHandlers<typeof OLD>} */
  const handlers = {
    deposit(self, { cents }) {
      // The other methods change the state in place. Both ways must keep the new release's field.
      self.state = {
        ...self.state,
        cents: self.state.cents + cents,
        deposited: self.state.deposited + cents,
      };
      return slip(self);
    },
    transfer(self, { to, cents }) {
      self.to(to).credit({ cents });
      return debit(self, cents);
    },
    hold(self, { name, cents }) {
      self.state.holds[name] = cents;
      self.timer(name, { after: HOLD_MILLISECONDS }).expire({ name });
      return debit(self, cents);
    },
    capture(self, { name }) {
      self.cancelTimer(name);
      endHold(self, name);
      return slip(self);
    },
    faulty(self, { cents }) {
      self.state.cents += cents;
      throw new TypeError('a bug in the handler');
    },
    credit(self, { cents }) {
      self.state.cents += cents;
    },
    expire(self, { name }) {
      self.state.cents += endHold(self, name);
      self.state.timeouts++;
    },
  };
  if (release === 'old') return cluster.entity(TOPIC, OLD).serve(handlers);
  // The old handlers fit, because the new release only adds.
  /** @type {Pick<EntityHandlers<typeof NEW>, keyof typeof handlers>} */
  const unchanged = /** @type {never} */ (handlers);
  return cluster.entity(TOPIC, NEW).serve({
    ...unchanged,
    sendGift(self, { to, cents }) {
      self.to(to).receiveGift({ cents });
      self.state.gifts++;
      return debit(self, cents);
    },
    receiveGift(self, { cents }) {
      self.state.cents += cents;
      self.state.gifts++;
    },
  });
}

/**
 * A timer that fires twice, or after its cancel, is refused here and parks its account.
 * @param {Self} self
 * @param {string} name
 */
function endHold({ state, sequence }, name) {
  const cents = state.holds[name];
  if (cents === undefined) throw new Refusal(`message ${sequence} finds no hold`, { code: 'NO_HOLD' });
  delete state.holds[name];
  return cents;
}
