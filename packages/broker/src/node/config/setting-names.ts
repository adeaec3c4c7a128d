/** The flag, the variable and the kind of each setting. They follow from the schema. */
import * as z from 'zod';
import { settingsSchema } from './settings.ts';

/** Names of a setting in the three sources. */
export interface SettingNames {
  readonly setting: string;
  readonly flag: string;
  readonly variable: string;
}

/** A setting with its place in the file. */
export interface Setting extends SettingNames {
  readonly path: readonly string[];
  /** How its text is read. The text of `peers` is `1=host:port,2=host:port`. */
  readonly kind: 'text' | 'path' | 'number' | 'bytes' | 'milliseconds' | 'switch' | 'peers';
}

/** All settings, in the order of the schema. */
export const SETTINGS: readonly Setting[] = settingsOf(settingsSchema, []);

/**
 * The zone of a node without the setting `zone`. Kubernetes passes a label that a pod lacks as an
 * empty text, which `zone` refuses. This variable may be empty, and earlier releases ignore it.
 */
export const DEFAULT_ZONE_VARIABLE = 'SERIATIM_DEFAULT_ZONE';

/** All settings by name, as the documentation lists them. */
export const settingNames: readonly SettingNames[] = SETTINGS.map(({ path }) => namesOf(path));

function settingsOf(schema: z.ZodType, path: readonly string[]): readonly Setting[] {
  if (schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault || schema instanceof z.ZodOptional) {
    return settingsOf(schema.unwrap() as z.ZodType, path);
  }
  if (schema instanceof z.ZodObject) {
    return Object.entries<z.ZodType>(schema.shape).flatMap(([name, inner]) =>
      settingsOf(inner, [...path, name]),
    );
  }
  return [{ ...namesOf(path), path, kind: kindOf(schema, path.at(-1) ?? '') }];
}

/** The name of a setting has its unit, or says that it is a path. */
function kindOf(schema: z.ZodType, name: string): Setting['kind'] {
  if (schema instanceof z.ZodBoolean) return 'switch';
  if (schema instanceof z.ZodArray) return 'peers';
  if (!(schema instanceof z.ZodNumber)) return /(File|Directory)$/.test(name) ? 'path' : 'text';
  if (name.includes('Bytes')) return 'bytes';
  return name.includes('Milliseconds') ? 'milliseconds' : 'number';
}

function namesOf(path: readonly string[]): SettingNames {
  const words = path.flatMap((part) => part.split(/(?=[A-Z])/)).map((word) => word.toLowerCase());
  return {
    setting: path.join('.'),
    flag: `--${words.join('-')}`,
    variable: `SERIATIM_${words.join('_').toUpperCase()}`,
  };
}
