/** A partition's groups that have a route, by the first reason that keeps each one awake. */
export interface AwakeCount {
  readonly reasons: readonly { readonly reason: string; readonly groups: number }[];
  /** False: the numbers are estimated from a sample. */
  readonly isExact: boolean;
}
