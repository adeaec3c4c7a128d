import type { NodeId } from '@seriatim/multiraft';
import { expect } from 'vitest';
import { entries, write } from '../support/fixture.ts';
import { DIRECTORY, stopAnywhere } from './machine.ts';
import type { Mistake } from './mistake.ts';

const PEER = 2 as NodeId;

/** What a node knows of itself, and where its data lies. */
export const identityMistakes: readonly Mistake[] = [
  {
    title: 'the identity is the old one or the new one wherever the node stops',
    check: (library) =>
      stopAnywhere(
        library,
        async (machine) => {
          const { store } = await machine.open();
          await machine.wait(store.identity.notePeer(PEER, 6));
          return { store, seen: 6 };
        },
        async (progress) => {
          await progress.store.identity.notePeer(PEER, 7);
          progress.seen = 7;
        },
        async (machine, { seen }) => {
          const { store } = await machine.open();
          expect(store.identity.seenBoot(PEER)).toBeGreaterThanOrEqual(seen);
        },
      ),
    mutants: [
      { file: 'files/small-file.ts', find: '  await file.sync();\n', replace: '' },
      { file: 'files/small-file.ts', find: '  await files.syncDirectory(dirname(path));\n', replace: '' },
      {
        file: 'files/small-file.ts',
        find: '  await files.rename(temporary, path);\n',
        replace: '  await unlinkIfThere(files, path);\n  await files.rename(temporary, path);\n',
      },
    ],
  },
  {
    title: 'data is in use or set aside, never both or neither, wherever the node stops',
    check: (library) =>
      stopAnywhere(
        library,
        async (machine) => {
          const opened = await machine.open();
          await machine.wait(write(opened.store, entries(1, 3), { term: 1 }));
          return opened;
        },
        (opened) => opened.startOver(),
        async (machine) => {
          const { recovered } = await machine.open();
          const isAside = machine.disk.paths(`${DIRECTORY}/set-aside/1/journal/`).length > 0;
          expect(recovered).toHaveLength(isAside ? 0 : 1);
        },
      ),
    mutants: [
      {
        file: 'data-directory/atomic-renames.ts',
        find: '  if ((await files.list(to).catch(ifMissing(null))) !== null) return;\n',
        replace: '',
      },
    ],
  },
];
