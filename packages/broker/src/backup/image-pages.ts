import type { Clock, StateMachine } from '@seriatim/multiraft';
import { type ReadShardImageRequest, RefusalError } from '@seriatim/protocol';
import { timeSlices } from '../runtime/time-slices.ts';
import { joinParts, splitParts } from './parts.ts';

/** Chunks in a page. Each has at most 64 KiB. */
const PAGE_CHUNKS = 8;
/** Images that are read from a node at the same time. More are refused with OVERLOADED. */
const READERS_MAX = 8;
/** An image is dropped when nobody has asked for its next page for this long. */
const IDLE_MILLISECONDS = 30_000;

interface OpenImage {
  readonly chunks: Iterator<Uint8Array>;
  readonly nextPage: number;
  readonly cancel: () => void;
}

/** Hands out images of running states. A page has a flag that is 1 on the last one, then chunks. */
export class ImagePages {
  readonly #clock: Clock;
  /** The images that wait for the request of their next page. */
  readonly #open = new Map<string, OpenImage>();
  #pagesBeingMade = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns no bytes for a page that is not the next one of its image. */
  async read(
    state: Pick<StateMachine, 'image'>,
    { shard, reader, page }: ReadShardImageRequest,
  ): Promise<Uint8Array> {
    const key = `${shard} ${reader}`;
    const open = this.#open.get(key);
    open?.cancel();
    this.#open.delete(key);
    if (page > 0 && open?.nextPage !== page) return new Uint8Array(0);
    if (this.#open.size + this.#pagesBeingMade >= READERS_MAX) {
      throw new RefusalError(
        'OVERLOADED',
        `${READERS_MAX} backups read from this node, its limit; try again`,
      );
    }
    const chunks = open === undefined || page === 0 ? state.image()[Symbol.iterator]() : open.chunks;
    this.#pagesBeingMade++;
    const taken = await this.#take(chunks).finally(() => this.#pagesBeingMade--);
    if (taken.length < PAGE_CHUNKS) return joinParts([Uint8Array.of(1), ...taken]);
    const cancel = this.#clock.after(IDLE_MILLISECONDS, () => this.#open.delete(key));
    this.#open.set(key, { chunks, nextPage: page + 1, cancel });
    return joinParts([Uint8Array.of(0), ...taken]);
  }

  /** The chunks of one page. Only the last page is not full. */
  async #take(chunks: Iterator<Uint8Array>): Promise<Uint8Array[]> {
    const slices = timeSlices(this.#clock, 'images');
    const taken: Uint8Array[] = [];
    while (taken.length < PAGE_CHUNKS) {
      if (slices.over) await slices.next();
      const next = chunks.next();
      if (next.done === true) break;
      taken.push(next.value);
    }
    return taken;
  }
}

/** Collects the chunks of an image. Returns null if the leader has dropped it or has changed. */
export async function collectPages(
  read: (page: number) => Promise<Uint8Array>,
): Promise<Uint8Array[] | null> {
  const image: Uint8Array[] = [];
  for (let page = 0; ; page++) {
    const [lastFlag, ...chunks] = splitParts(await read(page));
    if (lastFlag === undefined) return null;
    image.push(...chunks);
    if (lastFlag[0] === 1) return image;
  }
}
