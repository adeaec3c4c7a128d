/**
 * Checks that each id takes effect once, and that each repeat gets the first receipt and reply.
 * A deletion ends the reply, and not the id.
 */
import type {
  CallAttempt,
  CallEffect,
  CallHistory,
  CallIntervention,
  CallRequest,
  LogPlace,
  StoredCall,
} from './call-history.ts';

/** A stored message with its committed steps. */
interface Copy extends StoredCall {
  readonly effects: readonly CallEffect[];
}

/** All that concerns one id of one group. */
interface Story extends Pick<CallHistory, 'windowMilliseconds' | 'attempts' | 'interventions'> {
  readonly copies: readonly Copy[];
}

/** Returns the violations. Each begins with the name of its rule. */
export function checkCalls(history: CallHistory): string[] {
  const { windowMilliseconds } = history;
  const attempts = groupBy(history.attempts, keyOf);
  const stored = groupBy(history.stored, keyOf);
  const effects = groupBy(history.effects, placeOf);
  const violations: string[] = [];
  for (const [key, { group }] of new Map([...history.attempts, ...history.stored].map(byKey))) {
    const story: Story = {
      windowMilliseconds,
      attempts: attempts.get(key) ?? [],
      copies: (stored.get(key) ?? []).map((one) => ({ ...one, effects: effects.get(placeOf(one)) ?? [] })),
      interventions: history.interventions.filter((one) => (one.group ?? group) === group),
    };
    const broken = [
      ...story.copies.map((copy) => checkCopy(story, copy)),
      ...story.attempts.map((attempt) => checkAttempt(story, attempt)),
    ];
    for (const violation of broken) if (violation !== undefined) violations.push(`${violation} (${key})`);
  }
  const places = new Set(history.stored.map(placeOf));
  for (const place of effects.keys())
    if (!places.has(place)) violations.push(`effect: a step is committed for ${place}, which has no call`);
  return [...violations, ...checkHalts(history.attempts)];
}

function checkCopy(story: Story, copy: Copy): string | undefined {
  const earlier = story.copies[story.copies.indexOf(copy) - 1];
  const { length } = copy.effects;
  if (earlier !== undefined && !mayBeForgotten(story, earlier, copy.until))
    return `id twice: it is stored at ${placeOf(earlier)}, and again at ${placeOf(copy)}`;
  if (!story.attempts.some(({ value, isNotApplied }) => value === copy.value && !isNotApplied))
    return `refused: ${placeOf(copy)} is stored, but each attempt with that value was refused`;
  if (length > 1 + since(story, 'replay', copy).length)
    return `effect: ${placeOf(copy)} has taken effect ${length} times`;
  if (copy.effects.some(({ at }) => isDeleted(story, copy, at)))
    return `deleted: ${placeOf(copy)} has taken effect after its deletion`;
  if (length === 0 && !mayBeDropped(story, copy)) return `effect: ${placeOf(copy)} has taken no effect`;
  return undefined;
}

function checkAttempt(story: Story, attempt: CallAttempt): string | undefined {
  const { receipt, reply, code, value } = attempt;
  if (code === 'ID_REUSED') {
    const isTaken = story.copies.some((copy) => copy.value !== value && !isGone(story, copy, attempt));
    return isTaken ? undefined : 'reused: ID_REUSED, but no other value has this id';
  }
  if (code === 'SEQUENCE_GAP') return 'halted: the producer and the node count its sequences differently';
  if (receipt === undefined && reply === undefined) return undefined;
  const copy = story.copies.find((one) =>
    receipt === undefined
      ? one.effects.some((effect) => effect.reply === reply)
      : placeOf(one) === placeOf(receipt) && one.sequence === receipt.sequence,
  );
  if (copy === undefined)
    return receipt === undefined
      ? `first reply: no committed step for this id has replied "${reply}"`
      : `first receipt: ${JSON.stringify(receipt)} names no message with this id`;
  if (copy.value !== value) return `reused: another value is answered with ${placeOf(copy)}`;
  if (isGone(story, copy, attempt)) return `id kept: ${placeOf(copy)} answers after its id has ended`;
  if (reply !== undefined && isDeleted(story, copy, attempt.from))
    return `deleted: ${placeOf(copy)} is answered "${reply}" after its deletion`;
  return checkReceipt(story, copy, attempt) ?? checkReply(story, copy, attempt) ?? checkStep(copy, attempt);
}

function checkReceipt({ attempts }: Story, copy: Copy, attempt: CallAttempt): string | undefined {
  const { receipt, duplicate, from } = attempt;
  if (receipt === undefined) return undefined;
  const others = attempts.filter(
    (other) => other !== attempt && other.receipt !== undefined && placeOf(other.receipt) === placeOf(copy),
  );
  if (receipt.routeEpoch === 0 || others.some((other) => other.receipt?.routeEpoch !== receipt.routeEpoch))
    return `first receipt: the receipts of ${placeOf(copy)} lack the route epoch, or differ in it`;
  if (duplicate === false && others.some((other) => other.duplicate === false || other.until < from))
    return `first receipt: a repeat of ${placeOf(copy)} is not marked as a duplicate`;
  return undefined;
}

function checkReply(story: Story, copy: Copy, { reply, code, until }: CallAttempt): string | undefined {
  const [first] = copy.effects;
  const isOld = first !== undefined && first.at + story.windowMilliseconds < until;
  if (reply !== undefined) {
    // A replay can give a new reply when the first one has expired.
    const allowed = isOld ? copy.effects : copy.effects.slice(0, 1);
    if (!allowed.some((effect) => effect.reply === reply))
      return `first reply: ${placeOf(copy)} is answered "${reply}", and not "${first?.reply}"`;
  }
  if (code !== 'NO_REPLY' || mayBeDropped(story, copy, until)) return undefined;
  if (first === undefined || first.at > until)
    return `first reply: NO_REPLY before ${placeOf(copy)} is handled`;
  if (first.reply !== undefined && !isOld)
    return `first reply: NO_REPLY for ${placeOf(copy)}, and not "${first.reply}"`;
  return undefined;
}

function checkStep(copy: Copy, { from, stepOutcome, until }: CallAttempt): string | undefined {
  const ranAt = copy.effects[0]?.at ?? Number.POSITIVE_INFINITY;
  const isWrong =
    stepOutcome === 'committed' ? ranAt > until : stepOutcome === 'not-committed' && ranAt < from;
  return isWrong ? `step outcome: ${placeOf(copy)} is wrongly called ${stepOutcome}` : undefined;
}

/** Only a failure may halt a group. A repeat, and a stored call without a reply, must not. */
function checkHalts(attempts: readonly CallAttempt[]): string[] {
  const failed = attempts.filter(({ code, receipt }) => code !== undefined && receipt === undefined);
  const causes = groupBy(
    failed.filter(({ code }) => code !== 'EARLIER_FAILED'),
    ({ group }) => group,
  );
  // An attempt without an outcome may have failed.
  const silent = attempts.filter(({ code, receipt, reply }) => (code ?? receipt ?? reply) === undefined);
  return failed
    .filter(({ code }) => code === 'EARLIER_FAILED')
    .filter(({ group, until }) =>
      [...(causes.get(group) ?? []), ...silent].every((cause) => cause.group !== group || cause.from > until),
    )
    .map((attempt) => `halted: EARLIER_FAILED, but nothing has failed before (${keyOf(attempt)})`);
}

/** An id lasts for the window, and for as long as its step is outstanding. */
function mayBeForgotten(story: Story, copy: Copy, at: number): boolean {
  const isHandled = copy.effects.some((effect) => effect.at <= at) || mayBeDropped(story, copy, at);
  return isHandled && copy.from + story.windowMilliseconds < at;
}

/** True if an operator may have settled the message without a step, by the time `at`. */
function mayBeDropped(story: Story, copy: Copy, at = Number.POSITIVE_INFINITY): boolean {
  return [...since(story, 'skip', copy), ...since(story, 'deletion', copy)].some(({ from }) => from <= at);
}

/** True if another message had got the id before the attempt began. */
function isGone({ copies }: Story, copy: Copy, attempt: CallAttempt): boolean {
  return copies.slice(copies.indexOf(copy) + 1).some(({ until }) => until < attempt.from);
}

/** True if the message was surely deleted by the time `at`. */
function isDeleted({ interventions }: Story, copy: Copy, at: number): boolean {
  return interventions.some(
    ({ type, isConfirmed, from, until }) =>
      type === 'deletion' && isConfirmed && copy.until < from && until <= at,
  );
}

/** The interventions of a type that may have met this message. */
function since({ interventions }: Story, type: CallIntervention['type'], copy: Copy): CallIntervention[] {
  return interventions.filter((one) => one.type === type && one.until >= copy.from);
}

function groupBy<T>(items: readonly T[], nameOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const name = nameOf(item);
    const group = groups.get(name);
    if (group === undefined) groups.set(name, [item]);
    else group.push(item);
  }
  return groups;
}

const keyOf = ({ group, id }: CallRequest): string => `id ${id} of ${group}`;
const byKey = (request: CallRequest): [string, CallRequest] => [keyOf(request), request];
const placeOf = ({ partition, offset }: LogPlace): string => `${partition}/${offset}`;
