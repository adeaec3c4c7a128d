/** The driver of a client with one mistake, which its argument names. */
import { serveDriver } from './serve-driver.ts';
import { flawedProducer } from './wrong-clients/flawed-producer.ts';
import { flawedWorker } from './wrong-clients/flawed-worker.ts';
import type { Flaw } from './wrong-clients/flaws.ts';

const flaw = process.argv[2] as Flaw;

await serveDriver((settings) => {
  const send = flawedProducer(settings, flaw);
  let stopping = new AbortController();
  return {
    async run(command) {
      if (command.op === 'send') return { receipts: await send(command) };
      if (command.op !== 'work') throw new Error(`this client can't ${command.op}`);
      stopping = new AbortController();
      await flawedWorker(settings, command, flaw, stopping.signal);
      return undefined;
    },
    stop: () => stopping.abort(),
    close: () => process.exit(0),
  };
});
