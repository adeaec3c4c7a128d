/** The schemas of three libraries fit `StandardSchema`. Compiled, and never run. */
import type { StandardSchema } from '@seriatim/client';
import { type } from 'arktype';
import * as v from 'valibot';
import { expectTypeOf } from 'vitest';
import { z } from 'zod';

type OrderSchema = StandardSchema<{ cents: number }>;

expectTypeOf(z.object({ cents: z.number() })).toExtend<OrderSchema>();
expectTypeOf(v.object({ cents: v.number() })).toExtend<OrderSchema>();
expectTypeOf(type({ cents: 'number' })).toExtend<OrderSchema>();
expectTypeOf(z.object({ cents: z.string() })).not.toExtend<OrderSchema>();
