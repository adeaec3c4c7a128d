/** Corrects the texts that leaders of earlier releases send. */
import type { CallAnswer } from '@seriatim/protocol';
import { REUSED_ID_ADVICE } from '../contracts/ids.ts';
import { noReply } from '../contracts/replies.ts';

/** By code: the text before the reason, the reason, and the text after it. */
const WITH_REASON: Readonly<Record<string, RegExp>> = {
  GROUP_BLOCKED: /^(the group is \w+): (.*)(\. The message will still be handled\.)$/s,
  DEADLINE: /^(.*?) Last reason: (.*)()$/s,
};

/** Such a leader has the reason in its text, and does not say whether a step was committed. */
export function fromEarlierLeader(answer: CallAnswer): CallAnswer {
  if (answer.code === 'NO_REPLY') return noReply('unknown', answer.message);
  const [, before, reason, after] = WITH_REASON[answer.code]?.exec(answer.message) ?? [];
  return reason === undefined ? answer : { ...answer, message: `${before}${after}`, reason };
}

/** For the text of a run's error. */
export const withSafeAdvice = (message: string): string =>
  message.replace(/; use a new id for new values$/, `. ${REUSED_ID_ADVICE}`);
