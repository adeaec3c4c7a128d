import { commitTo } from './commitment.ts';
import { readConfiguration } from './configuration.ts';
import type { Core } from './core.ts';
import { higher, lower, shift } from './position.ts';
import { heardLeader } from './roles.ts';
import type { AppendRequest, Entry, HeartbeatRequest, Index } from './types.ts';

/** The follower's side of AppendEntries (paper 5.3). */
export function handleAppendRequest(core: Core, message: AppendRequest): void {
  heardLeader(core, message.from);
  if (!isWellFormed(message) || isFull(core)) {
    return;
  }
  const { previousIndex, previousTerm } = message;
  if (previousIndex > core.log.commit && core.log.term(previousIndex) !== previousTerm) {
    refuse(core, message);
    return;
  }
  if (!appendMissing(core, message.entries)) {
    return;
  }
  const last = shift(previousIndex, message.entries.length);
  core.verified = higher(core.verified, last);
  commitTo(core, lower(message.commit, last));
  // What is committed here is in every later leader's log, so it may be confirmed along with the
  // append.
  confirm(core, message.from, higher(last, core.log.commit));
}

/**
 * A heartbeat may overtake appends, so it moves the commit index no further than this leader's
 * appends have verified.
 */
export function handleHeartbeatRequest(core: Core, message: HeartbeatRequest): void {
  heardLeader(core, message.from);
  commitTo(core, lower(message.commit, core.verified));
  core.send({
    type: 'heartbeatResponse',
    from: core.id,
    to: message.from,
    term: core.term,
    round: message.round,
    declines: core.isDeclining,
  });
}

/** Confirms to the leader that everything up to `index` matches, once it is durable. */
export function confirm(core: Core, leader: AppendRequest['from'], index: Index): void {
  core.sendAfterWrite({
    type: 'appendResponse',
    from: core.id,
    to: leader,
    term: core.term,
    success: true,
    index,
    hintIndex: index,
    hintTerm: core.log.term(index) ?? core.term,
  });
}

/**
 * Refuses an append and says where the leader should look next. No entry after the hint can match
 * one of `previousTerm`.
 */
function refuse(core: Core, message: AppendRequest): void {
  const { log } = core;
  const hintIndex = higher(log.lastAtMost(message.previousIndex, message.previousTerm), log.commit);
  core.send({
    type: 'appendResponse',
    from: core.id,
    to: message.from,
    term: core.term,
    success: false,
    index: message.previousIndex,
    hintIndex,
    hintTerm: log.term(hintIndex) ?? message.previousTerm,
  });
}

/**
 * Appends the entries that are missing. It drops entries only from the first one with another term
 * (paper figure 2, receiver's step 3), so an old or duplicate append never shortens the log.
 * Returns false if the entries contradict a committed one.
 */
function appendMissing(core: Core, entries: readonly Entry[]): boolean {
  const { log } = core;
  for (const entry of entries) {
    if (entry.index <= log.commit) {
      continue;
    }
    if (entry.index <= log.last) {
      if (log.term(entry.index) === entry.term) {
        continue;
      }
    }
    if ((log.term(shift(entry.index, -1)) ?? entry.term) > entry.term) {
      return false;
    }
    if (entry.index <= log.last) {
      core.truncateFrom(entry.index);
    }
    core.appendReceived(entry);
  }
  return true;
}

/**
 * True when this replica lost its state and has too many entries in memory: it applies none, so
 * none leaves memory. Entries that were on disk at the start do not count. The leader sends again
 * what is dropped here.
 */
function isFull({ awaitsImage, log, config }: Core): boolean {
  return awaitsImage && log.cacheBytes - log.restoredBytes > config.uncommittedBytesMax;
}

/**
 * Checks what every correct leader guarantees: entries are dense, terms neither fall nor exceed the
 * leader's, and configurations are readable. Other messages are dropped.
 */
function isWellFormed(message: AppendRequest): boolean {
  let index = message.previousIndex as number;
  let term = message.previousTerm as number;
  for (const entry of message.entries) {
    index++;
    if (entry.index !== index || entry.term < term || entry.term > message.term) {
      return false;
    }
    if (entry.type === 'configuration' && readConfiguration(entry.data) === null) {
      return false;
    }
    term = entry.term;
  }
  return message.commit >= 0;
}
