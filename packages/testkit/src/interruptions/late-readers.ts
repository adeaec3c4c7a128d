/**
 * The tasks that may read a partition's state after their term. Each has waited for the outcome of
 * an entry in flight. An entry is a file in the broker's `partition/leader`, and a function if the
 * task has a name.
 */
export const LATE_READERS: readonly string[] = [
  // They answer a caller.
  'append/appender',
  'operator/group-administration #changePosition',
  'operator/group-administration #install',
  'operator/group-administration #seal',
  'operator/group-deletion #propose',
  'operator/group-operator #act',
  'operator/group-operator #decide',
  // They remove routes.
  'expiry/group-expiry #end',
  'routes/unused-routes close',
  'sleep/idle-groups #propose',
];
