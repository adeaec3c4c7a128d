import { CHANGES } from './changes.ts';
import { type CallPorts, serveLeader } from './leader-call.ts';
import { OPEN_WRITER } from './open-writer.ts';
import { APPEND } from './partition-appender.ts';
import { readRange } from './read-range.ts';
import { FIND_GROUPS, LIST_GROUPS, SCREEN_GROUPS } from './sleeping-groups.ts';
import { GROUP_STATUS, PARTITION_STATUS } from './status.ts';
import { CANCEL_TIMER, HANDLER_TIMERS, LIST_TIMERS, TIMER_MESSAGES } from './timers.ts';

/** Answers the calls that other nodes make for their producers and readers. */
export function servePartitionCalls(ports: CallPorts): void {
  serveLeader(ports, APPEND);
  serveLeader(ports, readRange());
  serveLeader(ports, CHANGES);
  serveLeader(ports, PARTITION_STATUS);
  serveLeader(ports, GROUP_STATUS);
  serveLeader(ports, OPEN_WRITER);
  serveLeader(ports, SCREEN_GROUPS);
  serveLeader(ports, FIND_GROUPS);
  serveLeader(ports, LIST_GROUPS);
  serveLeader(ports, LIST_TIMERS);
  serveLeader(ports, CANCEL_TIMER);
  serveLeader(ports, HANDLER_TIMERS);
  serveLeader(ports, TIMER_MESSAGES);
}
