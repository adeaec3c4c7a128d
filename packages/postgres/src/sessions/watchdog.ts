import { SeriatimError } from '@seriatim/client';
import { reasonOf } from '@seriatim/client/internal';
import { type Activity, asLoginUser, readActivities, type Trace, terminate } from './activity.ts';
import { ExtraPool } from './extra-pool.ts';
import type { Pool } from './pg.ts';
import { settlesWithin } from './waiting.ts';

const LOOK_MILLISECONDS = 2_000;
/** Most sessions end by themselves in this time. The others share one question. */
const HURRY_MILLISECONDS = 100;
/** After this long without a sign of life, the watchdog asks the server. */
const SILENT_MILLISECONDS = 3_000;
/** A statement or its answer might still be on its way for this long. */
const TRANSIT_MILLISECONDS = 3_000;
/** For a question, together with its connect. */
export const QUESTION_MILLISECONDS = 10_000;
const QUESTION_CHECK_MILLISECONDS = 250;

/** Something that may wait for the server: a session, or a connect. */
export interface Watched {
  /** Null for a connect. */
  readonly trace: Trace | null;
  /** True if the server shall end the session. */
  readonly isClosing: boolean;
  /** Changes with each sign of life. Null while the server owes nothing. */
  progress(): string | null;
  /** The server has answered a question. */
  onActivity?(activity: Activity): void;
  /** The server is there, but it has nothing to do with this wait. */
  onLost(error: Error): void;
  /** Nobody knows, so the wait goes on. */
  onUnknown(error: Error): void;
}

/** Times are on the scale of `performance.now()`. */
interface Silence {
  readonly progress: string | null;
  readonly since: number;
  /** When the server first said that the statement does not run. */
  missingSince: number | null;
}

const watchdogs = new WeakMap<Pool, Watchdog>();

export const lostConnection = (): SeriatimError =>
  new SeriatimError('DEADLINE', 'a connection is silent, and the database runs no statement for it', {
    outcome: 'unknown',
  });

/**
 * Gives up a silent connection only if the server says that it runs no statement for it, and has the
 * server end the sessions that close. Each question takes a new connection, because only that is
 * sure to reach today's primary. It asks one question at a time.
 */
export class Watchdog {
  readonly #pool: Pool;
  readonly #watched = new Map<Watched, Silence | null>();
  #timer: NodeJS.Timeout | null = null;
  #isLooking = false;
  #isHurried = false;

  /** All inboxes and relays of a pool share one. */
  static of(pool: Pool): Watchdog {
    const watchdog = watchdogs.get(pool) ?? new Watchdog(pool);
    watchdogs.set(pool, watchdog);
    return watchdog;
  }

  private constructor(pool: Pool) {
    this.#pool = pool;
  }

  add(one: Watched): void {
    this.#watched.set(one, null);
    this.#plan();
  }

  delete(one: Watched): void {
    this.#watched.delete(one);
  }

  /** A session has begun to close. */
  hurry(): void {
    if (this.#isHurried) return;
    this.#isHurried = true;
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
    this.#plan();
  }

  #plan(): void {
    if (this.#timer !== null || this.#isLooking || this.#watched.size === 0) return;
    const pause = this.#isHurried ? HURRY_MILLISECONDS : LOOK_MILLISECONDS;
    this.#timer = setTimeout(() => void this.#look(), pause).unref();
  }

  async #look(): Promise<void> {
    this.#timer = null;
    this.#isHurried = false;
    this.#isLooking = true;
    const silent = this.#findSilent();
    try {
      if (silent.size > 0) await this.#ask(silent);
    } catch (cause) {
      const text = `a connection is silent, and a second one can't ask the database why: ${reasonOf(cause)}`;
      const error = new SeriatimError('DEADLINE', text, { outcome: 'unknown', cause });
      for (const [one, silence] of silent) if (this.#lasts(one, silence)) one.onUnknown(error);
    }
    this.#isLooking = false;
    this.#plan();
  }

  #findSilent(): Map<Watched, Silence> {
    const now = performance.now();
    const silent = new Map<Watched, Silence>();
    for (const [one, earlier] of this.#watched) {
      const progress = one.progress();
      if (!this.#watched.has(one)) continue;
      const silence = earlier?.progress === progress ? earlier : { progress, since: now, missingSince: null };
      this.#watched.set(one, silence);
      if (one.isClosing || (progress !== null && now - silence.since >= SILENT_MILLISECONDS))
        silent.set(one, silence);
    }
    return silent;
  }

  #lasts(one: Watched, { progress }: Silence): boolean {
    return this.#watched.has(one) && (one.isClosing || one.progress() === progress);
  }

  async #ask(silent: ReadonlyMap<Watched, Silence>): Promise<void> {
    const extra = new ExtraPool(this.#pool);
    const answered = this.#converse(extra.pool, silent);
    const deadline = performance.now() + QUESTION_MILLISECONDS;
    try {
      while (!(await settlesWithin(answered, QUESTION_CHECK_MILLISECONDS))) {
        if (this.#watched.size === 0) return;
        if (performance.now() >= deadline) throw new Error(`no answer within ${QUESTION_MILLISECONDS} ms`);
      }
      await answered;
    } finally {
      await extra.end();
    }
  }

  async #converse(pool: Pool, silent: ReadonlyMap<Watched, Silence>): Promise<void> {
    const connection = await pool.connect();
    await asLoginUser(connection, async () => {
      const traced = [...silent.keys()].filter(({ trace }) => trace !== null);
      const activities = await readActivities(connection, tracesOf(traced));
      for (const [one, silence] of silent) {
        if (this.#lasts(one, silence)) judge(one, silence, activities[traced.indexOf(one)] ?? 'absent');
      }
      const closing = traced.filter((one) => one.isClosing && this.#watched.has(one));
      if (closing.length > 0) await terminate(connection, tracesOf(closing));
    }).finally(() => connection.release(true));
  }
}

const tracesOf = (watched: readonly Watched[]): Trace[] => watched.flatMap(({ trace }) => trace ?? []);

function judge(one: Watched, silence: Silence, activity: Activity): void {
  const now = performance.now();
  const runs = activity === 'running' || activity === 'replicating';
  silence.missingSince = runs ? null : (silence.missingSince ?? now);
  if (now - (silence.missingSince ?? now) >= TRANSIT_MILLISECONDS) one.onLost(lostConnection());
  one.onActivity?.(activity);
}
