/** The suspects that one consumer handles at a time may weigh this much together. */
export const SUSPECT_ROOM = 64;
