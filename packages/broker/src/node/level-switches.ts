import {
  COMPRESSION_LEVEL,
  EXCESS_IDS_LEVEL,
  HANDLER_TIMERS_LEVEL,
  IDS_LEVEL,
  KEEP_NAMED_LEVEL,
  LASTING_SLEEP_LEVEL,
  MEMORY_REPORTS_LEVEL,
  POSTPONED_TIME_LEVEL,
  RETRY_FOR_LEVEL,
  SAFEGUARDS_LEVEL,
  SLEEP_LEVEL,
  STUCK_SENDS_LEVEL,
} from '../meta/model.ts';
import type { PartitionOptions } from '../partition/index.ts';

type LevelSwitches = Pick<
  PartitionOptions,
  | 'hasSafeguards'
  | 'canCompress'
  | 'canSleep'
  | 'canSleepLasting'
  | 'canCarrySends'
  | 'keepsHandlerTimers'
  | 'keepsStreaks'
  | 'keepsPostponedTime'
  | 'knowsIds'
  | 'canExceedGroupIds'
  | 'canKeepNamed'
  | 'allReportMemory'
>;

/** What a partition may do at the cluster's feature level, which can rise at any time. */
export function levelSwitches(featureLevel: () => number): LevelSwitches {
  return {
    hasSafeguards: () => featureLevel() >= SAFEGUARDS_LEVEL,
    canCompress: () => featureLevel() >= COMPRESSION_LEVEL,
    canSleep: () => featureLevel() >= SLEEP_LEVEL,
    canSleepLasting: () => featureLevel() >= LASTING_SLEEP_LEVEL,
    canCarrySends: () => featureLevel() >= STUCK_SENDS_LEVEL,
    keepsHandlerTimers: () => featureLevel() >= HANDLER_TIMERS_LEVEL,
    keepsStreaks: () => featureLevel() >= RETRY_FOR_LEVEL,
    keepsPostponedTime: () => featureLevel() >= POSTPONED_TIME_LEVEL,
    knowsIds: () => featureLevel() >= IDS_LEVEL,
    canExceedGroupIds: () => featureLevel() >= EXCESS_IDS_LEVEL,
    canKeepNamed: () => featureLevel() >= KEEP_NAMED_LEVEL,
    allReportMemory: () => featureLevel() >= MEMORY_REPORTS_LEVEL,
  };
}
