/** A program that emits declarations must be able to name each part of `cluster.admin`. */
import type * as client from '@seriatim/client';
import { expectTypeOf } from 'vitest';

expectTypeOf<client.ClusterAdmin[keyof client.ClusterAdmin]>().toEqualTypeOf<
  | client.AuditCalls
  | client.ClusterCalls
  | client.GroupCalls
  | client.IdentityCalls
  | client.NodeCalls
  | client.OperationCalls
  | client.RepairCalls
  | client.RouteCalls
  | client.SubscriptionCalls
  | client.TimerCalls
  | client.TopicCalls
>();
