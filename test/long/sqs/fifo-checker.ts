import type { Message } from '@aws-sdk/client-sqs';

/** A message of the proof. Its body is `GROUP:NUMBER`, with numbers from 1 in each group. */
function parse({ Body = '' }: Message): { body: string; group: string; number: number } {
  const [group = '', number] = Body.split(':');
  return { body: Body, group, number: Number(number) };
}

/**
 * Checks what clients see against the rules of SQS FIFO:
 *
 * 1. A message comes only after all earlier ones of its group were handled, or with them.
 * 2. A message that was sent twice has one id.
 * 3. A message never comes after a successful delete.
 * 4. Nothing of a group comes while one of its messages is in flight.
 */
export class FifoChecker {
  readonly violations: string[] = [];
  received = 0;
  /** Messages that were handled, and how often a handled one was handled again. */
  handled = 0;
  handledAgain = 0;
  readonly #lastHandled = new Map<string, number>();
  readonly #ids = new Map<string, string | undefined>();
  readonly #deleted = new Set<string>();
  readonly #flights = new Map<string, number>();

  /** The endpoint gave this id for a body, in a send or in a receive. */
  identify(body: string, id: string | undefined): void {
    if ((this.#ids.get(body) ?? id) !== id) this.violations.push(`${body} was stored twice`);
    this.#ids.set(body, id);
  }

  /** One response. Its messages are in flight at least `until` that time. */
  receive(messages: readonly Message[], until: number): void {
    const last = new Map<string, number>();
    for (const message of messages) {
      const { body, group, number } = parse(message);
      const before = Math.max(last.get(group) ?? 0, this.#lastHandled.get(group) ?? 0);
      if (number > before + 1 || number <= (last.get(group) ?? 0))
        this.violations.push(`${body} is out of order`);
      if (this.#deleted.has(body)) this.violations.push(`${body} came after its delete`);
      if (performance.now() < (this.#flights.get(group) ?? 0)) {
        this.violations.push(`${body} came while its group was in flight`);
      }
      this.identify(body, message.MessageId);
      last.set(group, number);
      this.received++;
    }
    for (const group of last.keys()) this.#flights.set(group, until);
  }

  handle(message: Message): void {
    const { body, group, number } = parse(message);
    const last = this.#lastHandled.get(group) ?? 0;
    if (number > last + 1) this.violations.push(`${body} was handled after ${last}`);
    if (number <= last) this.handledAgain++;
    else this.handled++;
    this.#lastHandled.set(group, Math.max(last, number));
  }

  /** The client begins to delete or give back what it has of this message's group. */
  release(message: Message): void {
    this.#flights.delete(parse(message).group);
  }

  /** A delete was answered with success. */
  delete(message: Message): void {
    this.#deleted.add(parse(message).body);
  }
}
