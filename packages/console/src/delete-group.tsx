import { call } from './api.ts';
import { visibleName } from './bytes.ts';
import { ActorFields, question, who } from './dialog.tsx';
import { may } from './live.ts';

type Named = { topic: string; group: string };

/** Shows only for a caller with the right `admin`. */
export function DeleteGroupButton({ topic, group }: Named) {
  if (!may('admin', topic)) return null;
  return (
    <button type="button" class="risky" onClick={() => askToDelete({ topic, group })}>
      Delete this group's data …
    </button>
  );
}

function askToDelete({ topic, group }: Named): void {
  const name = visibleName(group);
  question.value = {
    title: `Delete group ${name} of ${topic}`,
    button: 'Delete the group',
    isDangerous: true,
    body: (
      <>
        <p>
          No reader and no subscription gets the group's messages, states and timers again. Their bytes stay
          on disk until retention removes them. Dead letters and emits in other groups stay.
        </p>
        <ActorFields />
        <label class="check">
          <input type="checkbox" required /> Yes, delete it for all subscriptions. This can't be undone.
        </label>
      </>
    ),
    act: async (field) => {
      const { existed } = await call('DeleteGroup', { topic, group, who: who(), why: field('why') });
      return existed
        ? `Group ${name} is deleted.`
        : `Topic ${topic} has no group ${name}. Nothing was deleted.`;
    },
  };
}
