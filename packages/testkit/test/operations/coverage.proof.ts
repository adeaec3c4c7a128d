/** The simulation must reach these cases. Otherwise its rules would say nothing about them. */
import { expect, test } from 'vitest';
import { bundled } from '../support/bundled.ts';

const SEEDS_MAX = 12;

test.each([
  [
    'transferAsleep,creditAsleep,closeAsleep,setStateAsleep',
    'statesAsleep,statesAfterSleep,statesReadAsleep,statesListedAsleep,setStateAsleep',
  ],
  [
    'transfer,rewindAsleep,resetKeepAsleep,resetClearAsleep,unsubscribeAsleep',
    'rewindAsleep,resetKeepAsleep,resetClearAsleep,unsubscribeAsleep',
  ],
  ['transferAsleep,moveAsleep', 'presentStaysAsleep,presentStaysWoken,formerStaysAsleep,formerStaysWoken'],
  [
    'transfer,transfer,retentionAsleep,backUpAsleep',
    'sleepingStatesCopied,sleepingSegmentsFreed,statesRestoredAsleep',
  ],
  ['farTimer,farHandlerTimer,send,awaitFarTimers', 'timersAsleep,timersAfterSleep'],
  ['farTimer,send', 'timersChangedAsleep'],
  ['transferAsleep,killAfterLastingSleep', 'killsAfterLastingSleep'],
  ['transferAsleep,killAfterLastingWake', 'killsAfterLastingWake'],
  ['transferAsleep,damageIndex,deleteIndex', 'indexesDamagedAsleep,indexesDeletedAsleep'],
  ['transferAsleep,replaceNodeAsleep', 'nodesWipedAsleep,nodesReplacedAsleep'],
  ['follow,send,send,idle,move,kill', 'followedAfterSleep,followedAfterMove'],
  ['follow,send,send,retentionBySize,powerCut', 'followedAfterRemoval'],
  ['follow,send,send,idle,retentionByAge,move', 'followedAfterEnd'],
  [
    'deleteUser,sendToUser,resetUsers,backup,wipeNode',
    'groupsDeletedAsleep,movedGroupsDeletedAsleep,deletionsRestored,nodesWiped',
  ],
  [
    'call,sendRun,repeat,repeatAtOnce,repeatAmidSends,crashCaller,reuseId',
    'repeatsAtOnce,repeatsAmidSends,repeatsAfterCrash,ID_REUSED,NO_REPLY',
  ],
  [
    'repeatMoved,repeatAsleep,repeatRemoved',
    'repeatsAfterMove,repeatsAfterNewStay,repeatsAfterSleep,repeatsAfterRemoval',
  ],
  ['shareRun', 'repeatsInSharedRuns,reusesInSharedRuns'],
  ['repeatRewound,repeatReset,call', 'repeatsAfterRewind,repeatsAfterReset'],
  [
    'repeatParked,repeatDeleted,repeatLate,send',
    'GROUP_BLOCKED,repeatsParkedBeyondWindow,repeatsAfterDeletion,idsFreedByWindow',
  ],
  [
    'upgrade,call,call,repeat,backup,kill,wipeNode',
    'repeatsAfterUpgrade,repeatsAfterKill,repeatsAfterNewNode,repeatsAfterRestore,idsUndone',
  ],
])('with %s, no rule is broken, and these counts rise: %s', async (actions, names) => {
  let missing = names.split(',');
  for (let seed = 1; seed <= SEEDS_MAX && missing.length > 0; seed++) {
    const { violations, counts } = await bundled.simulateOperations(seed, actions.split(','));
    expect(violations, `seed ${seed}`).toEqual([]);
    missing = missing.filter((name) => (counts[name] ?? 0) === 0);
  }
  expect(missing).toEqual([]);
});
