import type { Entry } from '@seriatim/raft';
import type { RecordSource, SegmentView } from '../../src/partition/read/record-source.ts';
import { AppendHeader } from '../../src/partition/state/append-header.ts';
import { commandKind } from '../../src/partition/state/command.ts';
import { isAppend, plainLength } from '../../src/partition/state/compressed-append.ts';
import type { EntriesFound } from '../../src/partition/state/memory-tail.ts';
import type { FakeShard } from './fake-shard.ts';

/** Committed entries of a fake shard as if they lay in segments. */
export class FakeSource implements RecordSource {
  shard: FakeShard | null = null;
  list: SegmentView[] = [];
  removed: number[] = [];
  reads = 0;
  groupReads = 0;
  commandReads = 0;
  /** Bytes of all entries that reads have returned. */
  bytesRead = 0;
  /** True: the segments are missing. */
  empty = false;

  read(offset: number, bytesMax: number, group: number | null): Promise<EntriesFound> {
    if (group === null) this.reads++;
    else this.groupReads++;
    const entries: Entry[] = [];
    let nextOffset = offset;
    let bytes = 0;
    for (const { entry, header } of this.#appends()) {
      const end = header.baseOffset + header.records;
      if (end <= offset) continue;
      if (bytes > 0 && bytes >= bytesMax) break;
      nextOffset = end;
      if (group !== null && !header.group.slice(0, header.runs).includes(group)) continue;
      entries.push(entry);
      bytes += plainLength(entry.data);
    }
    this.bytesRead += bytes;
    return Promise.resolve({ entries, nextOffset });
  }

  offsetAtTime(timestamp: number): Promise<number> {
    for (const { header } of this.#appends()) {
      if (header.timestamp >= timestamp) return Promise.resolve(header.baseOffset);
    }
    return Promise.resolve(-1);
  }

  async command(index: number): Promise<Uint8Array | null> {
    this.commandReads++;
    return this.empty ? null : (this.shard?.log[index - 1]?.data ?? null);
  }

  async entries(index: number, bytesMax: number): Promise<readonly Entry[]> {
    const entries: Entry[] = [];
    let bytes = 0;
    for (const entry of this.shard?.log.slice(index - 1, this.shard.committed) ?? []) {
      if (this.empty || bytes >= bytesMax) break;
      entries.push(entry);
      bytes += entry.data.length;
    }
    this.bytesRead += bytes;
    return entries;
  }

  segments(): readonly SegmentView[] {
    return this.list;
  }

  removeBefore(firstIndex: number): void {
    this.removed.push(firstIndex);
  }

  expect(): void {}

  *#appends(): Generator<{ entry: Entry; header: AppendHeader }> {
    if (this.shard === null || this.empty) return;
    const header = new AppendHeader();
    for (const entry of this.shard.log.slice(0, this.shard.committed)) {
      if (entry.type !== 'command' || !isAppend(commandKind(entry.data))) continue;
      header.read(entry.data);
      yield { entry, header };
    }
  }
}
