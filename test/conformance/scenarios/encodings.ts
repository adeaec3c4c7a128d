import { Buffer } from 'node:buffer';
import fc from 'fast-check';
import { delimited, type Encoding, encodingsOf } from '../../slow/fuzz/message-encodings.ts';
import { Handlers } from '../runner/handlers.ts';
import type { PlainScenario } from '../runner/scenario.ts';
import type { Trial } from '../runner/trial.ts';

export const ENCODING_SCENARIOS: readonly PlainScenario[] = [{ name: 'worker/encodings', play: encodings }];

/** A driver reports values as text, and takes the headers of a timer for real. */
const TEXT_VALUES = fc.string().map((text) => Buffer.from(text));
const isReportable = ({ content }: Encoding): boolean =>
  content.group !== '' && !content.headers.some(({ name }) => name.startsWith('seriatim-timer'));

/** The seed is fixed, so that a client passes or fails in every run. */
const SAMPLE = fc.sample(encodingsOf(TEXT_VALUES).filter(isReportable), { seed: 1, numRuns: 120 });

async function encodings(trial: Trial): Promise<void> {
  const [handlers, driver] = await Promise.all([Handlers.create(trial), trial.driver()]);
  await handlers.send(['healthy']);
  const strict = SAMPLE.filter(({ isStrict }) => isStrict);
  await trial.until('the node to store the encodings', async () => {
    await produce(trial, strict);
    return (await trial.stored()).length > strict.length;
  });
  await handlers.send(['healthy']);
  handlers.work(driver, { messagesPerTask: 4 });
  await handlers.untilHandled(['healthy']);
  await handlers.complete();
}

/** Sends the bytes as they are. The SDK's producer would encode the messages in its own way. */
async function produce({ cluster, topic }: Trial, messages: readonly Encoding[]): Promise<void> {
  const request = Buffer.concat([delimited(1, topic), ...messages.map(({ bytes }) => delimited(15, bytes))]);
  await cluster.retrying('OrderedProduce', {}, ({ connection, timeoutMilliseconds }) =>
    connection.orderedProduce(request, timeoutMilliseconds),
  );
}
