import { onTestFinished, vi } from 'vitest';
import { RequestSender } from '../../../client/src/connection/request-sender.ts';

/**
 * Until the test ends, the client gets these answers, by the name of the call. An error is thrown.
 * Returns the list of the calls that the client makes.
 */
export function giveAnswers(answers: Readonly<Record<string, object>>): readonly string[] {
  const { call } = RequestSender.prototype;
  const asked: string[] = [];
  const spy = vi.spyOn(RequestSender.prototype, 'call');
  spy.mockImplementation(async function (this: RequestSender, name, ...rest) {
    asked.push(name);
    const answer = answers[name];
    if (answer instanceof Error) throw answer;
    return (answer as never) ?? call.call(this, name, ...rest);
  });
  onTestFinished(() => spy.mockRestore());
  return asked;
}
