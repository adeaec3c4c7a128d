import { advanceCommit } from './commitment.ts';
import { isVoter } from './configuration.ts';
import type { Core, Leading } from './core.ts';
import { isDeferred, noteMatch } from './deferral.ts';
import { invariant } from './invariant.ts';
import { isActive, noteCommitTold } from './leading.ts';
import { lower, shift } from './position.ts';
import type { Progress } from './progress.ts';
import { confirmRounds } from './read-index.ts';
import { continueTransfer } from './transfer.ts';
import type { AppendResponse, EntriesWanted, Entry, HeartbeatResponse, Index, Term } from './types.ts';

/**
 * The leader's side of AppendEntries (paper 5.3). Sends as much as the limits allow, except to
 * spare members. It is called once per Ready, so that several proposals share an append.
 */
export function replicate(core: Core, leading: Leading): void {
  leading.sendDue = false;
  for (const progress of leading.progress.values()) {
    progress.wantsEntries = false;
    const waits = isDeferred(core, leading, progress);
    while (!waits && canSend(core, progress) && sendNext(core, leading, progress)) {
      // Each turn moves `next` or makes `canSend` false.
    }
    tellCommit(core, leading, progress);
  }
}

/** Handles the answer to an append: updates the progress, and perhaps the commit index. */
export function handleAppendResponse(
  core: Core,
  leading: Leading,
  progress: Progress,
  message: AppendResponse,
): void {
  progress.heardAt = core.now;
  leading.sendDue = true;
  if (!message.success) {
    handleRefusal(core, progress, message);
    return;
  }
  if (message.index > core.log.last) {
    return;
  }
  const isNews = progress.acknowledged(message.index);
  if (progress.state === 'probe' || (progress.state === 'snapshot' && progress.match + 1 >= core.log.first)) {
    progress.becomeReplicate();
    core.imagesWanted.delete(progress.replica);
  }
  if (isNews) {
    noteMatch(core, leading, progress);
    continueTransfer(core, leading, progress);
    advanceCommit(core, leading);
  }
}

/** Handles the answer to a heartbeat: the member is alive. Checks appends that seem to be lost. */
export function handleHeartbeatResponse(
  core: Core,
  leading: Leading,
  progress: Progress,
  message: HeartbeatResponse,
): void {
  progress.heardAt = core.now;
  progress.declines = message.declines;
  leading.sendDue = true;
  if (message.round > progress.probeRound) {
    progress.waiting = false;
  }
  if (progress.state === 'replicate' && progress.match < progress.next - 1) {
    verifySent(core, progress);
  } else if (progress.state === 'probe' && progress.match === core.log.last) {
    // It has everything, so there is no append whose answer would end the probe.
    progress.becomeReplicate();
  }
  continueTransfer(core, leading, progress);
  if (message.round > progress.round && message.round <= leading.round) {
    progress.round = message.round;
    confirmRounds(core, leading);
  }
}

/** Once per heartbeat: finds members that fell silent and images that were never answered. */
export function reviewMembers(core: Core, leading: Leading): void {
  for (const progress of leading.progress.values()) {
    if (progress.state === 'replicate' && !isActive(core, progress)) {
      // A silent member gets no more appends until it answers a heartbeat.
      progress.becomeProbe(shift(progress.match, 1));
      progress.waiting = true;
    } else if (core.now - progress.imageSentAt > core.config.electionTimeoutTicks) {
      progress.becomeProbe(shift(progress.match, 1));
      progress.imageSentAt = Number.POSITIVE_INFINITY;
      leading.sendDue = true;
    }
  }
}

/**
 * Next request for entries that left memory. Null if none are needed or a request is open. Voters
 * come first, and never wait for a learner's request. Then comes the learner that lacks least.
 */
export function wantEntries(core: Core, leading: Leading): EntriesWanted | null {
  let voter: Progress | null = null;
  let learner: Progress | null = null;
  for (const progress of leading.progress.values()) {
    if (!progress.wantsEntries) {
      continue;
    }
    if (isVoter(core.configuration, progress.replica)) {
      if (voter === null || progress.next < voter.next) voter = progress;
    } else if (learner === null || progress.next > learner.next) learner = progress;
  }
  const open = core.entriesWanted;
  const bytesMax = core.config.appendBytesMax;
  if (voter !== null && (open === null || open.learner !== undefined)) {
    core.entriesWanted = { from: voter.next, bytesMax };
  } else if (learner !== null && open === null) {
    core.entriesWanted = { from: learner.next, bytesMax, learner: learner.replica };
  }
  return core.entriesWanted === open ? null : core.entriesWanted;
}

/**
 * Sends entries that the log store has read to every voter that waits for some of them. A learner
 * gets only the entries that were read for it, so that the driver can count them.
 */
export function sendOldEntries(
  core: Core,
  leading: Leading,
  previousTerm: Term,
  entries: readonly Entry[],
  { from, learner }: EntriesWanted,
): void {
  leading.sendDue = true;
  const usable = committedPrefix(core, from, entries);
  for (const progress of leading.progress.values()) {
    const skip = progress.next - from;
    const isServed = progress.replica === learner || isVoter(core.configuration, progress.replica);
    if (!isServed || !progress.wantsEntries || skip < 0 || skip >= Math.max(usable.length, 1)) {
      continue;
    }
    progress.wantsEntries = false;
    if (usable.length === 0) {
      // No entry is usable. Asking again at once would spin, so wait for a heartbeat answer.
      progress.becomeProbe(shift(progress.match, 1));
      progress.waiting = true;
    } else if (canSend(core, progress)) {
      progress.probeRound = leading.round;
      sendAppend(
        core,
        progress,
        usable[skip - 1]?.term ?? core.log.term(shift(from, -1)) ?? previousTerm,
        usable.slice(skip),
      );
    }
  }
}

/** Asks for images for members that need entries below `first`: the log store dropped them. */
export function wantImages(core: Core, leading: Leading, first: Index): void {
  leading.sendDue = true;
  for (const progress of leading.progress.values()) {
    if (progress.wantsEntries && progress.next < first) {
      wantImage(core, progress);
    }
  }
}

function canSend(core: Core, progress: Progress): boolean {
  switch (progress.state) {
    case 'probe':
      return !progress.waiting;
    case 'replicate':
      return (
        progress.inflightMessages < core.config.inflightMessagesMax &&
        progress.inflightBytes < core.config.inflightBytesMax
      );
    case 'snapshot':
      return false;
  }
}

/** Sends one append. Returns false if there are no entries to send, or none in memory. */
function sendNext(core: Core, leading: Leading, progress: Progress): boolean {
  const { log } = core;
  if (progress.next > log.last) {
    return false;
  }
  if (progress.next < log.cacheFirst) {
    // A long copy could fill the learner's disk, and nobody needs its answers.
    if (progress.declines && !isVoter(core.configuration, progress.replica)) return false;
    if (progress.next < log.first) {
      wantImage(core, progress);
    } else {
      progress.wantsEntries = true;
    }
    return false;
  }
  const previousTerm = log.term(shift(progress.next, -1));
  invariant(previousTerm !== undefined, `the term before ${progress.next} is unknown`);
  progress.probeRound = leading.round;
  sendAppend(core, progress, previousTerm, log.sliceBytes(progress.next, core.config.appendBytesMax));
  return true;
}

function sendAppend(core: Core, progress: Progress, previousTerm: Term, entries: readonly Entry[]): void {
  const previousIndex = shift(progress.next, -1);
  const last = shift(previousIndex, entries.length);
  core.send({
    type: 'appendRequest',
    from: core.id,
    to: progress.replica,
    term: core.term,
    previousIndex,
    previousTerm,
    commit: core.log.commit,
    entries,
  });
  noteCommitTold(progress, lower(core.log.commit, last));
  if (entries.length > 0) {
    let bytes = 0;
    for (const entry of entries) {
      bytes += entry.data.length;
    }
    progress.sent(last, bytes);
  }
}

/**
 * Tells a member of a commit that it waits for, unless an append is on its way. Its answer comes
 * here again.
 */
function tellCommit(core: Core, leading: Leading, progress: Progress): void {
  const { state, match, next, commitTold } = progress;
  const isAnswered = state === 'replicate' && match === next - 1;
  if (isAnswered && commitTold < Math.min(core.log.commit, leading.awaited, match)) {
    const term = core.log.term(progress.match);
    if (term !== undefined) {
      sendAppend(core, progress, term, []);
    }
  }
}

/**
 * Sends an empty append after unanswered ones. The answer shows whether the appends were lost, or
 * only their answers.
 */
function verifySent(core: Core, progress: Progress): void {
  const term = core.log.term(shift(progress.next, -1));
  if (term === undefined) {
    progress.becomeProbe(shift(progress.match, 1));
  } else {
    sendAppend(core, progress, term, []);
  }
}

/**
 * Steps back by whole terms (paper 5.3, end). Ignores a late or duplicate refusal, which answers no
 * open append.
 */
function handleRefusal(core: Core, progress: Progress, message: AppendResponse): void {
  if (!progress.isOpen(message.index)) {
    return;
  }
  const highest = lower(message.hintIndex, shift(message.index, -1));
  progress.becomeProbe(shift(core.log.lastAtMost(highest, message.hintTerm), 1));
}

function wantImage(core: Core, progress: Progress): void {
  progress.becomeSnapshot();
  core.imagesWanted.add(progress.replica);
}

/** Keeps the committed entries. Those above may have been overwritten since they were read. */
function committedPrefix(core: Core, from: Index, entries: readonly Entry[]): readonly Entry[] {
  let count = 0;
  for (const entry of entries) {
    if (entry.index !== from + count || entry.index > core.log.commit) {
      break;
    }
    count++;
  }
  return count === entries.length ? entries : entries.slice(0, count);
}
