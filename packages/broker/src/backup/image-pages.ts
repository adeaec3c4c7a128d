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
  /** The answer with page 0, until the reader asks for the next page. */
  firstPage: Promise<Uint8Array> | null;
  /** Null while a page is being made. */
  nextPage: number | null;
  cancel: () => void;
}

/** Hands out images of running states. A page has a flag that is 1 on the last one, then chunks. */
export class ImagePages {
  readonly #clock: Clock;
  readonly #open = new Map<string, OpenImage>();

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
    // A reader may use any answer to a repeated request, so all need the same snapshot.
    if (page === 0 && open?.firstPage) return open.firstPage;
    open?.cancel();
    this.#open.delete(key);
    if (page > 0 && open?.nextPage !== page) return new Uint8Array(0);
    if (this.#open.size >= READERS_MAX) {
      throw new RefusalError(
        'OVERLOADED',
        `${READERS_MAX} backups read from this node, its limit; try again`,
      );
    }
    const chunks = open === undefined || page === 0 ? state.image()[Symbol.iterator]() : open.chunks;
    const image: OpenImage = { chunks, firstPage: null, nextPage: null, cancel: () => {} };
    this.#open.set(key, image);
    const answer = this.#make(key, image, page);
    if (page === 0) image.firstPage = answer;
    return answer;
  }

  /** Makes a page, and keeps the image open if another page follows. */
  async #make(key: string, image: OpenImage, page: number): Promise<Uint8Array> {
    const isOpen = (): boolean => this.#open.get(key) === image;
    try {
      const taken = await this.#take(image.chunks);
      if (!isOpen()) return new Uint8Array(0);
      if (taken.length < PAGE_CHUNKS) return joinParts([Uint8Array.of(1), ...taken]);
      image.nextPage = page + 1;
      image.cancel = this.#clock.after(IDLE_MILLISECONDS, () => this.#open.delete(key));
      return joinParts([Uint8Array.of(0), ...taken]);
    } finally {
      if (isOpen() && image.nextPage === null) this.#open.delete(key);
    }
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
