import { type RetryEvent, SeriatimError } from '@seriatim/client';

const NO_SPACE_CODES: readonly string[] = ['BACKLOG_FULL', 'DISK_FULL'];

interface PartitionSends {
  running: number;
  /** Null while the partition has space, as far as the relay knows. */
  refusal: SeriatimError | null;
}

/**
 * A partition without space gets one send at a time, and the others fail at once. Otherwise they
 * would fill the relay until their timeouts, and all other partitions would wait.
 */
export class FullPartitions {
  readonly #partitions = new Map<string, PartitionSends>();

  /** Takes the producer's event `retry`. */
  note({ topic, partition, code, message }: RetryEvent): void {
    if (NO_SPACE_CODES.includes(code))
      this.#sendsTo(topic, partition).refusal = new SeriatimError(code as SeriatimError['code'], message);
  }

  /** Gives the result of `send`, or the partition's refusal while another send tries it. */
  async attempt<Stored>(
    topic: string,
    partition: number,
    send: () => Promise<Stored | SeriatimError>,
  ): Promise<Stored | SeriatimError> {
    const sends = this.#sendsTo(topic, partition);
    if (sends.refusal !== null && sends.running > 0) return sends.refusal;
    const sending = send();
    sends.running++;
    const answer = await sending.finally(() => sends.running--);
    if (!(answer instanceof SeriatimError && NO_SPACE_CODES.includes(answer.code))) sends.refusal = null;
    return answer;
  }

  #sendsTo(topic: string, partition: number): PartitionSends {
    const key = `${topic} ${partition}`;
    const sends = this.#partitions.get(key) ?? { running: 0, refusal: null };
    this.#partitions.set(key, sends);
    return sends;
  }
}
