import { onTestFinished, vi } from 'vitest';
import { RequestSender } from '../../../client/src/connection/request-sender.ts';

/** Until the test ends, the client gets `answer` for a list that the fake server does not serve. */
export function giveView(name: Parameters<RequestSender['majorityView']>[0], answer: object): void {
  const { majorityView } = RequestSender.prototype;
  const spy = vi.spyOn(RequestSender.prototype, 'majorityView');
  spy.mockImplementation(async function (this: RequestSender, asked, ...rest) {
    return asked === name ? (answer as never) : majorityView.call(this, asked, ...rest);
  });
  onTestFinished(() => spy.mockRestore());
}
