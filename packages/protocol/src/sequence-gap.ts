/**
 * How many messages of a group lie between two that a reader got one after the other. A sequence
 * that does not rise means that the group has ended and begun again at 1.
 */
export const missedBetween = (previous: number, next: number): number =>
  next > previous ? next - previous - 1 : next - 1;
