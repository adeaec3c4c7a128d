/** What clients and nodes both know about timers. `TimerChange` in the proto file has the rules. */

/** The header of a fired message that has the timer's name. */
export const TIMER_HEADER = 'seriatim-timer';
/** The header of a fired message that has the due time, in decimal milliseconds since 1970. */
export const TIMER_DUE_HEADER = 'seriatim-timer-due';

/** Maximum UTF-8 bytes of a timer's name. The minimum is 1. */
export const TIMER_NAME_BYTES_MAX = 128;
/** Maximum bytes of a timer's encoded Message. Every replica keeps it in memory. */
export const TIMER_MESSAGE_BYTES_MAX: number = 16 * 1024;
/** Maximum number of headers of a timer's message. The broker adds two. */
export const TIMER_HEADERS_MAX = 62;
/** How far ahead a timer can be due: about ten years. */
export const TIMER_MILLISECONDS_MAX: number = 3_660 * 86_400_000;
/** The lowest due time, in the year 2001. A lower number is most likely a time in seconds. */
export const TIMER_AT_MIN = 1e12;
/** Maximum number of timers of one group. */
export const GROUP_TIMERS_MAX = 256;
/** Maximum bytes of their names and messages. A move carries 50 groups in one command. */
export const GROUP_TIMER_BYTES_MAX: number = 128 * 1024;
/** Maximum number of timers in one ListTimersResponse. */
export const LISTED_TIMERS_MAX = 1000;
