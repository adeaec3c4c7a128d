import { PRESSURES, TABLE_USES } from '../../contracts/memory.ts';
import type { GrpcServer } from '../../server/grpc-server.ts';
import { bytesOfUses } from '../memory/table-census.ts';
import type { OpenNode } from '../wiring.ts';
import { by, gauge, type PulledMetric, type Sample } from './pulled-metrics.ts';

type Sources = OpenNode & { readonly grpc: GrpcServer };

/** A test node has no budget, and so no values. */
export function memoryMetrics(sources: Sources): PulledMetric[] {
  const memory = sources.gauge;
  return [
    gauge(
      'seriatim_memory_budget_bytes',
      'The memory that this node may use: `memoryBytesMax`, or its default.',
      () => memory?.bytesMax ?? null,
    ),
    gauge(
      'seriatim_memory_used_bytes',
      'Memory by `use`: timers, ids, replies, groups, entry_cache, state_cache, read_ahead, requests, and other. The last has the program, partitions, subscriptions, streams and garbage.',
      by(['use'], () => usedSamples(sources)),
    ),
    gauge(
      'seriatim_memory_pressure',
      '0: calm. 1: caches are small, and heavy topics are slowed down. 2: their producers are refused. 3: all growth is refused.',
      () => (memory === undefined ? null : PRESSURES.indexOf(memory.pressure)),
    ),
  ];
}

function usedSamples({ api, budget, grpc, host, partitions, workers }: Sources): Sample[] {
  const uses = budget?.uses;
  if (!uses) return [];
  const samples: Sample[] = [
    ...TABLE_USES.map((use): Sample => [{ use }, bytesOfUses(uses.filter((one) => one.use === use))]),
    [{ use: 'entry_cache' }, host.cachedBytes()],
    [{ use: 'state_cache' }, partitions.stateCache.usedBytes],
    [{ use: 'read_ahead' }, partitions.readAllowance.usedBytes],
    [
      { use: 'requests' },
      grpc.bytesInFlight + grpc.unsent.bytes + api.callHandler.bytes + workers.memory.bytes,
    ],
  ];
  const named = samples.reduce((sum, [, bytes]) => sum + bytes, 0);
  return [...samples, [{ use: 'other' }, Math.max(0, budget.report().usedBytes - named)]];
}
