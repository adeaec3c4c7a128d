import { ERRORS } from '@seriatim/protocol';
import type { Answer, ValueQuestion } from '../driver-protocol.ts';
import type { Driver } from '../runner/driver.ts';

const RETRYABLE_CODES = Object.entries(ERRORS).flatMap(([code, { retryable }]) => (retryable ? code : []));
/** A client may log its connections and retries, as after a change of leader. */
const ABOUT_CONNECTIONS = new RegExp([...RETRYABLE_CODES, 'connected', 'answers again'].join('|'));

/** A connected driver that shares a topic with others. */
export interface Party {
  readonly name: string;
  ask(question: ValueQuestion): Promise<Answer>;
  /** Gives what the driver has logged since the last call, except for connections and retries. */
  takeWarnings(): string[];
}

/** Begins to collect the driver's log. */
export function partyOf(name: string, driver: Driver, ask: Party['ask']): Party {
  const warnings: string[] = [];
  driver.onLog = (text) => {
    if (!ABOUT_CONNECTIONS.test(text)) warnings.push(`${name} warns: ${text}`);
  };
  return { name, ask, takeWarnings: () => warnings.splice(0) };
}
