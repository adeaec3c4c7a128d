import type { Answer, ValueQuestion } from '../driver-protocol.ts';

/** A connected driver that shares a topic with others. */
export interface Party {
  readonly name: string;
  ask(question: ValueQuestion): Promise<Answer>;
}
