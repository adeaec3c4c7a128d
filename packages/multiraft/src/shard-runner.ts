/** One replica: carries out what its core decides, and tells the core what came of it. */
import {
  type Configuration,
  type ConfigurationChange,
  decodeConfiguration,
  type Entry,
  type Index,
  type Message,
  NO_REPLICA,
  type Pace,
  type ProposeResult,
  Raft,
  type RaftStatus,
  type Ready,
  type Refusal,
  type ReplicaId,
  type SnapshotMeta,
  type SoftStatus,
  type Term,
} from '@seriatim/raft';
import { ApplyBacklog } from './apply-backlog.ts';
import { CatchUp } from './catch-up.ts';
import { raftConfig, ticks } from './host-config.ts';
import { Inbox } from './inbox.ts';
import { loadImage } from './load-image.ts';
import { ownBytes } from './own-bytes.ts';
import { PlannedTransfer } from './planned-transfer.ts';
import type { Leadership, NodeId, ShardId } from './ports.ts';
import { Proposals } from './proposals.ts';
import type { Agreement } from './quiescence.ts';
import { Reads } from './reads.ts';
import { RefusedMembers } from './refused-members.ts';
import { restoredFrom } from './restored.ts';
import type { RunnerHost } from './runner-host.ts';
import type { Copied, Fate, Shard, ShardSpec } from './types.ts';

const CLOSED: ProposeResult = { type: 'refused', reason: 'notLeader', leader: NO_REPLICA };

/** Drives one core. All methods run on the event loop; nothing here awaits. */
export class ShardRunner implements Shard {
  readonly id: ShardId;
  readonly replica: ReplicaId;
  readonly spec: ShardSpec;
  readonly catchUp: CatchUp;
  /** Set by the host while the replica waits for its turn. */
  waiting = false;
  /** Set by {@link Quiescence}, like `touchedAt`, the tick of the last call or message. */
  agreement: Agreement | null = null;
  touchedAt = 0;
  /** Nodes of the replicas that have sent messages. A leader may be too new for `spec.locate`. */
  readonly senders: Map<ReplicaId, NodeId> = new Map();
  readonly #host: RunnerHost;
  readonly #core: Raft;
  readonly #inbox: Inbox;
  readonly #proposals = new Proposals();
  readonly #reads = new Reads();
  readonly #refused = new RefusedMembers();
  readonly #transfer: PlannedTransfer;
  readonly #confirmationTicks: number;
  /** The entries up to this index were committed before the node started. */
  readonly #replayEnd: number;
  #soft: SoftStatus;
  #confirmed = false;
  #appliedIndex: Index;
  #appliedTerm: Term;
  #appliedConfiguration: Configuration;
  /** Committed entries that wait for a later turn, or for an image to be loaded. */
  readonly #backlog = new ApplyBacklog((entry) => this.spec.stateMachine.costOf?.(entry));
  #restoring = false;
  #skipTicks = 0;
  /** Ticks for which a former leader still waits for the fates of its proposals; null: no limit. */
  #abandonAfterTicks: number | null = null;
  #closed = false;

  constructor(host: RunnerHost, spec: ShardSpec) {
    const { config } = host;
    const restored = restoredFrom(spec);
    this.id = spec.shard;
    this.replica = spec.replica;
    this.spec = { ...spec, locate: (replica) => spec.locate(replica) ?? this.senders.get(replica) };
    this.#host = host;
    this.#core = new Raft(raftConfig(config, spec, host.random), restored);
    this.catchUp = new CatchUp(host, this.id, this.#core, (run) => this.#guard(run));
    this.#transfer = new PlannedTransfer(this.#core, spec.stateMachine, (to) => this.transferAtOnce(to));
    this.#inbox = new Inbox(config.inboxMessagesMax, config.inboxBytesMax);
    this.#confirmationTicks = ticks(config.electionTimeoutMilliseconds / 2, config);
    this.#replayEnd = spec.recovered?.commit ?? 0;
    this.#appliedIndex = restored.awaitsImage ? (0 as Index) : restored.snapshot.index;
    this.#appliedTerm = restored.snapshot.term;
    this.#appliedConfiguration = restored.snapshot.configuration;
    this.#soft = this.#core.status();
    this.noteRefusedNodes();
  }

  get closed(): boolean {
    return this.#closed;
  }
  /** Names the state that the state machine holds now. */
  get appliedMeta(): SnapshotMeta {
    return { index: this.#appliedIndex, term: this.#appliedTerm, configuration: this.#appliedConfiguration };
  }
  /** Term, role and leader as of the last turn. */
  get soft(): SoftStatus {
    return this.#soft;
  }
  /** True while an image replaces the state. */
  get restoring(): boolean {
    return this.#restoring;
  }
  /** True while entries from before the node's start wait to be applied. */
  get replaying(): boolean {
    return this.#appliedIndex < this.#replayEnd && !this.#backlog.empty;
  }
  /** The state is lost, and no image has come to replace it. */
  get awaitsImage(): boolean {
    return this.#core.awaitsImage;
  }

  propose(data: Uint8Array, settle: (fate: Fate) => void, pace?: Pace): ProposeResult {
    this.#host.touched(this);
    // The log keeps the data. A small Buffer would keep a slab of Node's pool: 64 KiB on Node 26.
    const result = this.#closed ? CLOSED : this.#core.propose(ownBytes(data), pace);
    if (result.type === 'accepted') {
      this.#proposals.add(result.index, result.term, settle);
      this.#host.wake(this);
    }
    return result;
  }

  change(change: ConfigurationChange, settle: (fate: Fate) => void): ProposeResult {
    this.#host.touched(this);
    const result = this.#closed ? CLOSED : this.#core.proposeChange(change);
    if (result.type === 'accepted') {
      this.#proposals.addChange(result.index, result.term, settle);
      this.#host.wake(this);
    }
    return result;
  }

  read(done: (confirmed: boolean) => void): void {
    this.#host.touched(this);
    this.#reads.add(done);
    this.#host.wake(this);
  }

  transfer(to: ReplicaId): Refusal | null {
    const refusal = this.#ask(() => this.#transfer.request(to));
    return refusal === undefined ? 'notLeader' : refusal;
  }

  /** Transfers without a preparation, for a leader whose disk would delay it. */
  transferAtOnce(to: ReplicaId): Refusal | null {
    const refusal = this.#ask((core) => core.transfer(to));
    return refusal === undefined ? 'notLeader' : refusal;
  }

  decline(declines: boolean): void {
    // The leader learns this from the next heartbeat's answer, so the shard must not be quiescent.
    if (this.#core.declines !== declines) this.#ask((core) => core.decline(declines));
  }

  force(voters: readonly ReplicaId[]): void {
    this.#ask((core) => core.force(voters));
  }

  campaign(): void {
    this.#ask((core) => core.campaign());
  }

  reviewCondition(): void {
    this.#ask((core) => core.reviewCondition());
  }

  /** Asks the core for something between two turns; undefined: this replica is closed. */
  #ask<T>(run: (core: Raft) => T): T | undefined {
    if (this.#closed) return undefined;
    this.#host.touched(this);
    const answer = run(this.#core);
    this.#host.wake(this);
    return answer;
  }

  leads(): boolean {
    return !this.#closed && this.#confirmed;
  }

  leadsForSure(): boolean {
    return (
      this.leads() &&
      !this.#host.mayHavePaused() &&
      this.#core.confirmedWithin(this.#confirmationTicks - this.#host.unconfirmedTicks(this))
    );
  }

  status(): RaftStatus {
    return this.#core.status();
  }

  copied(replica: ReplicaId): Copied | undefined {
    return this.catchUp.copied(replica);
  }

  /** Takes a message in; it is handled in this replica's next turn. */
  receive(message: Message): void {
    if (this.#closed || message.to !== this.replica) return;
    // Late answers to heartbeats must not wake a shard that has just become quiescent.
    const isNews = message.type !== 'heartbeatResponse' || message.term !== this.#soft.term;
    if (isNews) this.#host.touched(this);
    this.#inbox.add(message);
    this.#host.wake(this);
  }

  /** `count` ticks passed. True when the core has something to say. */
  tick(count: number): boolean {
    for (let n = 0; n < count; n += 1) {
      if (this.#skipTicks > 0) this.#skipTicks -= 1;
      else this.#core.tick();
    }
    this.#transfer.review();
    this.#abandonIfDue(count);
    return this.#core.hasReady();
  }

  /** Makes up ticks that were left out while this replica was quiescent. */
  makeUp(count: number): void {
    for (let n = 0; n < count; n += 1) this.#core.tick();
    if (this.#core.hasReady()) this.#host.wake(this);
  }

  /** True when only a message, a call or a timeout can change this replica. */
  isIdle(): boolean {
    const busy = this.#closed || this.waiting || this.#restoring || !this.#backlog.empty;
    return !busy && !this.#transfer.isUnderWay && this.#core.isIdle();
  }

  /** The process was paused. */
  paused(): void {
    this.#host.touched(this);
    this.#core.paused();
    this.#host.wake(this);
  }

  /** Handles what waits; called once per turn of the event loop. */
  process(): void {
    if (this.#closed) {
      this.#reads.abandon();
      return;
    }
    for (const message of this.#inbox.take()) this.#core.step(message);
    this.#applySlice();
    this.#reads.issue((id) => this.#core.read(id) === null);
    while (!this.#closed && this.#core.hasReady()) this.#carryOut(this.#core.ready());
  }

  /** A received image is durable: it replaces the log and the state. */
  installImage(meta: SnapshotMeta): void {
    const { term, leader } = this.#core.status();
    this.receive({ type: 'snapshotRequest', from: leader, to: this.replica, term, meta });
  }

  /** The state machine holds the lost state again, as it was at `meta`. */
  stateRebuilt(meta: SnapshotMeta): void {
    this.#core.stateRebuilt(meta);
    this.#startFrom(meta);
  }

  /** An image for a follower was delivered, or could not be. */
  imageSent(to: ReplicaId, ok: boolean): void {
    this.#ask((core) => core.snapshotReport(to, ok));
  }

  /** Lets applied entries up to `index` leave memory. The node's entry cache calls this. */
  release(index: Index): void {
    this.#core.release(index);
    this.spec.stateMachine.release?.(index);
  }

  /** Tells the core which members live on a node that refuses connections or is silent. */
  noteRefusedNodes(): void {
    this.#refused.review(this.#host, this, this.#core);
  }

  /** Stops at once; what is pending settles as unknown. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#confirmed = false;
    this.#backlog.clear();
    this.catchUp.cancel();
    this.#transfer.end();
    this.#host.cache.remove(this);
    this.#proposals.abandon();
    this.#reads.abandon();
  }

  #carryOut(ready: Ready): void {
    if (ready.status !== null) this.#statusChanged(ready.status);
    if (ready.writeId !== 0) this.#write(ready);
    for (const message of ready.messages) this.#host.send(this, message);
    if (ready.snapshot !== null) this.#restore(ready.snapshot);
    if (ready.committed.length > 0) {
      const idle = this.#backlog.empty;
      this.#backlog.add(ready.committed);
      // The leader waits for a follower's write, so the follower applies while its disk works.
      if (ready.writeId !== 0 && this.#soft.role !== 'leader') this.#host.wake(this);
      // If entries waited already, their next turn is planned.
      else if (idle) this.#applySlice();
    }
    if (ready.reads.length > 0) this.#reads.outcomes(ready.reads, this.#readable());
    for (const replica of ready.imagesWanted) this.#host.wantImage(this, replica);
    if (ready.entriesWanted !== null) this.catchUp.request(ready.entriesWanted);
  }

  #write(ready: Ready): void {
    const { hardState, entries, snapshot, afterWrite, writeId } = ready;
    const reset = snapshot === null ? null : { index: snapshot.index, term: snapshot.term };
    this.#host.writeStarted();
    this.#host.store.write({ shard: this.id, replica: this.replica, hardState, entries, reset }, () => {
      this.#host.writeEnded();
      this.#guard(() => {
        this.#core.written(writeId);
        for (const message of afterWrite) this.#host.send(this, message);
      });
    });
  }

  /** Applies as many waiting entries as one turn may. The next turn continues. */
  #applySlice(): void {
    if (this.#restoring || this.#backlog.empty) return;
    this.#host.clock.work?.begin('applying');
    this.#apply(this.#backlog.takeSlice());
    this.#host.clock.work?.begin('replication');
    if (!this.#backlog.empty) this.#host.wake(this);
  }

  #apply(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    const { stateMachine } = this.spec;
    stateMachine.apply(entries);
    this.#host.store.committed(this.id, entries, (entry) => stateMachine.describe(entry));
    this.#appliedIndex = last.index;
    this.#appliedTerm = last.term;
    let opened = false;
    let finalIndex: Index | null = null;
    for (const entry of entries) {
      if (entry.type === 'noop' && entry.term === this.#soft.term) opened = true;
      if (entry.type !== 'configuration') continue;
      this.#appliedConfiguration = decodeConfiguration(entry.data);
      if (this.#appliedConfiguration.outgoing.length === 0) finalIndex = entry.index;
    }
    this.#core.applied(last.index);
    // Only a leader sends entries again. On a follower they would burden the garbage collector.
    if (this.#soft.role === 'leader') this.#host.cache.add(this, entries);
    else this.release(last.index);
    if (opened && this.#soft.role === 'leader' && !this.#confirmed) {
      this.#confirmed = true;
      this.#tellLeadership();
    }
    this.#proposals.applied(entries);
    if (finalIndex !== null) {
      this.#proposals.configurationFinal(finalIndex);
      this.noteRefusedNodes();
    }
    this.#reads.applied(last.index);
  }

  #statusChanged(status: SoftStatus): void {
    this.#host.touched(this);
    const leads = status.role === 'leader';
    if (leads && (this.#soft.role !== 'leader' || this.#soft.term !== status.term)) {
      this.#skipTicks = this.#host.ticksToBeat();
    } else if (!leads) this.#skipTicks = 0;
    if (leads) this.#abandonAfterTicks = null;
    else if (this.#soft.role === 'leader') this.#abandonAfterTicks = this.#ticksToWaitAfter(status);
    if (!leads || status.term !== this.#soft.term) this.#confirmed = false;
    this.#soft = status;
    this.#tellLeadership();
    if (!leads) this.#transfer.end();
    this.noteRefusedNodes();
  }

  /** A leader that steps down within its term hears no quorum, so nobody will tell it more. */
  #ticksToWaitAfter({ term }: SoftStatus): number {
    const { config } = this.#host;
    return term === this.#soft.term ? 0 : ticks(config.electionTimeoutMilliseconds, config);
  }

  /** Ends what a former leader has left open. With a stalled disk, it would apply nothing. */
  #abandonIfDue(count: number): void {
    if (this.#abandonAfterTicks === null) return;
    this.#abandonAfterTicks -= count;
    if (this.#abandonAfterTicks > 0 && this.#host.diskHealth !== 'stalled') return;
    this.#abandonAfterTicks = null;
    this.#proposals.abandon();
    this.#reads.abandon();
  }

  #tellLeadership(): void {
    const { term, leader, role } = this.#soft;
    const leadership: Leadership = { term, leader, leads: role === 'leader', confirmed: this.#confirmed };
    this.spec.stateMachine.onLeadership(leadership);
  }

  /** An image replaced the log: loads the same image into the state machine. */
  #restore(meta: SnapshotMeta): void {
    this.#backlog.clear();
    this.#restoring = true;
    this.#proposals.jumped(meta.index);
    this.#startFrom(meta);
    loadImage(this.#host, this.spec, meta, () => !this.#closed).then(
      () => this.#guard(() => this.#imageLoaded()),
      (error: unknown) => this.#host.fault(this, error),
    );
  }

  #startFrom({ index, term, configuration }: SnapshotMeta): void {
    this.#appliedIndex = index;
    this.#appliedTerm = term;
    this.#appliedConfiguration = configuration;
    this.noteRefusedNodes();
  }

  /** The state machine holds the image. Applies what was committed meanwhile. */
  #imageLoaded(): void {
    this.#restoring = false;
    this.#core.applied(this.#appliedIndex);
    this.#applySlice();
    this.#reads.applied(this.#appliedIndex);
  }

  /** Calls `run` unless this replica is closed. An error in it closes this replica only. */
  #guard(run: () => void): void {
    if (this.#closed) return;
    try {
      run();
      this.#host.wake(this);
    } catch (error) {
      this.#host.fault(this, error);
    }
  }

  /** What reads may rely on: nothing while an image is being loaded. */
  #readable(): Index {
    return this.#restoring ? (0 as Index) : this.#appliedIndex;
  }
}
