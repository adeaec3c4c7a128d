/** A number without a unit does not compile as a topic's retention. */
import type { Cluster } from '@seriatim/client';
import { expectTypeOf } from 'vitest';

type Topics = Cluster['admin']['topics'];
type Retention<Argument> = Argument extends unknown ? Argument[keyof Argument & 'retention'] : never;
type Retentions =
  | Retention<Parameters<Topics['create']>[0]>
  | Retention<Parameters<Topics['alter']>[1]>
  | Retention<Parameters<Topics['previewRetention']>[0]>;

expectTypeOf<'7d'>().toExtend<Retentions>();
expectTypeOf<7>().not.toExtend<Retentions>();
