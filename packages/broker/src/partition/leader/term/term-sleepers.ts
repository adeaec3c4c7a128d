import type { SleepingGroups } from '../../sleep/sleeping-groups.ts';
import type { Term } from './term.ts';

/** The look-ups of {@link SleepingGroups}. Each one ends with the term, also before its `use`. */
export type TermSleepers = Pick<
  SleepingGroups,
  'byNames' | 'byNumbers' | 'inCommand' | 'recordsOf' | 'stays' | 'staysFor' | 'staysOf'
>;

export function termSleepers(term: Term, sleeping: TermSleepers): TermSleepers {
  const inTerm =
    <Values extends unknown[], Result>(use: (...values: Values) => Result) =>
    (...values: Values): Result => {
      term.check();
      return use(...values);
    };
  return {
    byNames: (names, source, use) => term.wait(sleeping.byNames(names, source, inTerm(use))),
    byNumbers: (groups, use) => term.wait(sleeping.byNumbers(groups, inTerm(use))),
    inCommand: (index, use) => term.wait(sleeping.inCommand(index, inTerm(use))),
    recordsOf: (names, use) => term.wait(sleeping.recordsOf(names, inTerm(use))),
    stays: (group, use) => term.wait(sleeping.stays(group, inTerm(use))),
    staysFor: (group, wanted, use) => term.wait(sleeping.staysFor(group, wanted, inTerm(use))),
    staysOf: (groups, use) => term.wait(sleeping.staysOf(groups, inTerm(use))),
  };
}
