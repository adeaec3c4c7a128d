/** A number without a unit does not compile as a topic's retention. */
import type { Cluster } from '@seriatim/client';
import { expectTypeOf } from 'vitest';

type Topics = Cluster['admin']['topics'];
type Retentions =
  | Parameters<Topics['create']>[0]['retention']
  | Parameters<Topics['alter']>[1]['retention']
  | Parameters<Topics['previewRetention']>[0]['retention'];

expectTypeOf<'7d'>().toExtend<Retentions>();
expectTypeOf<7>().not.toExtend<Retentions>();
