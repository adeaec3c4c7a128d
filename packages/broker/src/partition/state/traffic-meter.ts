import { loadOf, type Traffic } from '../../contracts/traffic.ts';
import type { AppendHeader } from './append-header.ts';
import type { GroupNumber } from './group-key.ts';

/** Time over which traffic is smoothed. After three times as long, 95 % of a change can be seen. */
const SMOOTHING_MILLISECONDS = 10_000;
/** Samples kept: 16 KiB for each partition with traffic. */
const SAMPLES_MAX = 2_048;
const SAMPLES_PER_SECOND = 100;
/** Smallest load between two samples. */
const SAMPLE_LOAD_MIN = 1_024;
/** Varies the distance between samples, so that they don't coincide with a regular producer. */
const GOLDEN_RATIO = 0.618_033_988_749_895;

/**
 * Measures how much a partition receives, and from which groups. The time is that of the log, so
 * every replica measures the same, and a new leader knows the traffic.
 *
 * Totals are exact. Groups are sampled: each time a certain load has arrived, the meter notes the
 * group of that moment. A group's part of the samples is its part of the load. So an entry costs
 * some nanoseconds, and the memory does not grow with the number of groups.
 */
export class TrafficMeter {
  /** All that the meter has counted. */
  load = 0;
  messages = 0;
  entries = 0;
  #time = 0;
  /** Sums that fade with time. */
  #bytes = 0;
  #messages = 0;
  /** The last samples: the group's number, and the bytes of one of its messages. */
  #groups = new Int32Array(0);
  #sizes = new Float32Array(0);
  #samples = 0;
  #loadToNextSample = 0;

  /** Counts an entry of the log. */
  note(entry: Readonly<AppendHeader>): void {
    const { bodyEnd, bodyStart, records, runs, timestamp } = entry;
    const bytes = (bodyEnd[runs - 1] ?? bodyStart) - bodyStart;
    this.#fadeUntil(timestamp);
    this.#bytes += bytes;
    this.#messages += records;
    const load = loadOf(bytes, records);
    this.load += load;
    this.messages += records;
    this.entries++;
    if (load < this.#loadToNextSample) this.#loadToNextSample -= load;
    else this.#sample(entry);
  }

  /** Traffic at a time, milliseconds since 1970. */
  total(time: number): Traffic {
    this.#fadeUntil(time);
    const seconds = SMOOTHING_MILLISECONDS / 1_000;
    return { bytesPerSecond: this.#bytes / seconds, messagesPerSecond: this.#messages / seconds };
  }

  /** Traffic of the groups in the samples, by their numbers. */
  groups(time: number): ReadonlyMap<GroupNumber, Traffic> {
    const { bytesPerSecond, messagesPerSecond } = this.total(time);
    const count = Math.min(this.#samples, SAMPLES_MAX);
    const loadOfSample = loadOf(bytesPerSecond, messagesPerSecond) / count;
    const found = new Map<GroupNumber, Traffic>();
    for (let at = 0; at < count; at++) {
      const group = this.#groups[at] as GroupNumber;
      const size = this.#sizes[at] as number;
      const messages = loadOfSample / loadOf(size, 1);
      const known = found.get(group) ?? { bytesPerSecond: 0, messagesPerSecond: 0 };
      found.set(group, {
        bytesPerSecond: known.bytesPerSecond + messages * size,
        messagesPerSecond: known.messagesPerSecond + messages,
      });
    }
    return found;
  }

  #fadeUntil(time: number): void {
    const passed = time - this.#time;
    // A leader's clock may have been ahead. Its time must not stop the fading until then.
    this.#time = time;
    if (passed <= 0) return;
    const rest = Math.exp(-passed / SMOOTHING_MILLISECONDS);
    this.#bytes *= rest;
    this.#messages *= rest;
  }

  #sample({ bodyEnd, bodyStart, count, group, runs }: Readonly<AppendHeader>): void {
    if (this.#groups.length === 0) {
      this.#groups = new Int32Array(SAMPLES_MAX);
      this.#sizes = new Float32Array(SAMPLES_MAX);
    }
    const { bytesPerSecond, messagesPerSecond } = this.total(this.#time);
    const distance = Math.max(
      SAMPLE_LOAD_MIN,
      loadOf(bytesPerSecond, messagesPerSecond) / SAMPLES_PER_SECOND,
    );
    let left = this.#loadToNextSample;
    let start = bodyStart;
    for (let run = 0; run < runs; run++) {
      const end = bodyEnd[run] as number;
      const messages = count[run] as number;
      left -= loadOf(end - start, messages);
      while (left < 0) {
        const at = this.#samples++ % SAMPLES_MAX;
        this.#groups[at] = group[run] as GroupNumber;
        this.#sizes[at] = (end - start) / messages;
        left += distance * (0.5 + ((this.#samples * GOLDEN_RATIO) % 1));
      }
      start = end;
    }
    this.#loadToNextSample = left;
  }
}
