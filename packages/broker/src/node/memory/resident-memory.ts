import { openSync, readFileSync, readSync } from 'node:fs';

const CHILDREN_LOOK_MILLISECONDS = 2_000;
const STATUS_BYTES_MAX = 16 * 1024;

/**
 * Measures resident memory. On Linux, it is the anonymous memory of this process and its children,
 * such as LevelDB's: the kernel can drop the pages of files. Elsewhere, it is this process's RSS.
 */
export class ResidentMemory {
  /** Stays open, so that it can be read when descriptors have run out. */
  readonly #status = unlessFailing(() => openSync('/proc/self/status', 'r'));
  readonly #buffer = Buffer.alloc(STATUS_BYTES_MAX);
  #ownBytes = 0;
  #childBytes = 0;
  #nextChildrenLook = Number.NEGATIVE_INFINITY;

  /** `now` is in milliseconds. A figure that can't be read keeps its last value. */
  bytes(now: number): number {
    if (this.#status !== undefined && now >= this.#nextChildrenLook) {
      this.#nextChildrenLook = now + CHILDREN_LOOK_MILLISECONDS;
      this.#childBytes = unlessFailing(readChildBytes) ?? this.#childBytes;
    }
    this.#ownBytes = unlessFailing(() => this.#readOwnBytes() ?? process.memoryUsage.rss()) ?? this.#ownBytes;
    return this.#ownBytes + this.#childBytes;
  }

  #readOwnBytes(): number | undefined {
    if (this.#status === undefined) return undefined;
    const length = readSync(this.#status, this.#buffer, 0, STATUS_BYTES_MAX, 0);
    return anonymousBytesOf(this.#buffer.toString('latin1', 0, length));
  }
}

function readChildBytes(): number {
  const pids = readFileSync('/proc/thread-self/children', 'latin1').match(/\d+/g) ?? [];
  let bytes = 0;
  for (const pid of pids) bytes += anonymousBytesOf(readFileSync(`/proc/${pid}/status`, 'latin1')) ?? 0;
  return bytes;
}

function anonymousBytesOf(status: string): number | undefined {
  const kibibytes = /^RssAnon:\s*(\d+) kB/m.exec(status)?.[1];
  return kibibytes === undefined ? undefined : Number(kibibytes) * 1024;
}

function unlessFailing(read: () => number): number | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
