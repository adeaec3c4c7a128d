import { reasonInOneLine } from '@seriatim/protocol/words';
import { call } from './api.ts';
import { visible, visibleName } from './bytes.ts';
import { Loaded, Table, Time } from './parts.tsx';
import { href } from './route.ts';
import { useAnswer } from './use-answer.ts';

/** The latest actions on a group, or without `group` on a whole subscription. */
export function ActionLog({ topic, name, group = '' }: { topic: string; name: string; group?: string }) {
  const request = { topic, name, ...(group !== '' && { group }), limit: 20 };
  // The rest of a group's screen is renewed each second, and its history shows actions too.
  const repeat = group === '' ? 5_000 : 1_000;
  const answer = useAnswer((signal) => call('ListSubscriptionActions', request, signal), [request], repeat);
  return (
    <>
      <h2>Latest actions</h2>
      <Loaded answer={answer}>
        {({ actions }) => (
          <Table
            rows={actions}
            empty="No actions are recorded."
            columns={{
              Time: ({ timeMs }) => <Time at={timeMs} />,
              Action: ({ action }) => action.replace('resolve-', '').replace('-', ' '),
              Message: (one) =>
                one.group === '' ? (
                  '-'
                ) : (
                  <a href={href('group', topic, name, one.group)}>
                    {visibleName(one.group)}
                    {one.sequence > 0 && ` #${one.sequence}`}
                  </a>
                ),
              Who: ({ who }) => visible(who) || '-',
              Why: ({ why }) => <span class="long">{visible(reasonInOneLine(why)) || '-'}</span>,
            }}
          />
        )}
      </Loaded>
    </>
  );
}
