/** A binary search: how many of the places from 0 on fulfil `holds`. No later one may fulfil it. */
export function countLeading(length: number, holds: (at: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high; ) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
