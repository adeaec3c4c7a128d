import { EventEmitter } from 'node:events';

/** The server's end of a stream, by hand. */
export class FakeDuplex extends EventEmitter {
  readonly written: Buffer[] = [];
  paused = false;
  /** The client reads what it is sent. */
  reads = true;
  #unsent: (() => void)[] = [];

  isPaused(): boolean {
    return this.paused;
  }
  pause(): void {
    this.paused = true;
  }
  resume(): void {
    this.paused = false;
  }
  write(bytes: Buffer, sent: () => void): void {
    this.written.push(bytes);
    if (this.reads) sent();
    else this.#unsent.push(sent);
  }
  /** The client reads everything, and goes on reading. */
  readAll(): void {
    this.reads = true;
    for (const sent of this.#unsent.splice(0)) sent();
  }
}
