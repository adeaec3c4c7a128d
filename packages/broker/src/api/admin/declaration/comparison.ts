/** Compares the settings that a program declares with those that exist, and words the result. */
import {
  type ErrorCode,
  optionName,
  protoName,
  RefusalError,
  type Setting,
  timeOption,
} from '@seriatim/protocol';
import { RETRY_FOREVER } from '../../../contracts/subscription.ts';

/** A value as the API has it. */
export type SettingValue = number | boolean | string | readonly string[];

/** What a difference of one setting means. Without either test, it is only reported. */
export interface Rule<Value, Found> {
  /** The wanted value is the safer one, so `ensure` sets it. */
  readonly isSafer?: (wanted: Value, found: Value, all: Found) => boolean;
  /** Asked only if the wanted value is safer: the found one puts data or results at risk. */
  readonly isRisk?: (all: Found) => boolean;
}

export type Rules<Values, Found = Values> = { readonly [Name in keyof Values]-?: Rule<Values[Name], Found> };

/** A setting whose value is not the wanted one. */
export interface Difference<Name extends string = string> {
  readonly name: Name;
  /** The options of `seriatim … alter` that set the wanted value. */
  readonly options: readonly string[];
  /** Both as the command line takes them. */
  readonly found: string;
  readonly wanted: string;
  readonly isSafer: boolean;
  readonly isRisk: boolean;
}

/** The differences of those settings that `wanted` has, in the order of `settings`. */
export function compareSettings<Name extends string, Values extends Record<Name, SettingValue>>(
  settings: Readonly<Record<Name, Pick<Setting, 'option' | 'words'>>>,
  rules: Rules<Pick<Values, Name>, Values>,
  wanted: Partial<Pick<Values, Name>>,
  found: Values,
): Difference<Name>[] {
  return (Object.keys(settings) as Name[]).flatMap((name) => {
    const value = wanted[name];
    if (value === undefined) return [];
    const setting = settings[name];
    const texts = { found: textOf(setting, found[name]), wanted: textOf(setting, value) };
    if (texts.found === texts.wanted) return [];
    const rule = rules[name] as Rule<SettingValue, Values>;
    const isSafer = rule.isSafer?.(value, found[name], found) ?? false;
    const isRisk = isSafer && (rule.isRisk?.(found) ?? false);
    return { name, options: [optionFor(setting, value)], ...texts, isSafer, isRisk };
  });
}

/** The option of the command line that gives a setting this value. */
export const optionFor = (setting: Pick<Setting, 'option' | 'words'>, value: SettingValue): string =>
  setting.option.replace(/<.*/, () => textOf(setting, value));

export const isHigher = (wanted: number, found: number): boolean => wanted > found;
/** For a limit where 0 means none. */
export const isLooser = (wanted: number, found: number): boolean =>
  wanted === 0 || (found > 0 && wanted > found);
export const always = (): boolean => true;

/**
 * The fields that a request names: those that are not 0, false or empty, and those in `named`.
 * Throws INVALID_REQUEST if `named` has a name that is no field.
 */
export function namedFields<Name extends string>(
  fields: readonly Name[],
  request: Readonly<Partial<Record<Name, SettingValue>>>,
  named: readonly string[],
): Name[] {
  const known = fields.map(protoName);
  const unknown = named.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const message = `named has ${JSON.stringify(unknown.slice(0, 300))}; allowed are ${known.join(', ')}`;
    throw new RefusalError('INVALID_REQUEST', message);
  }
  const isSet = (value: SettingValue | undefined): boolean =>
    Array.isArray(value) ? value.length > 0 : Boolean(value);
  return fields.filter((field) => isSet(request[field]) || named.includes(protoName(field)));
}

/** The command that gives `what` the wanted values. `what` is as in `subscription orders mail`. */
function alterCommand(what: string, differences: readonly Difference[]): string {
  const all = new Set(differences.flatMap(({ options }) => options));
  return `npx seriatim ${what.replace(' ', ' alter ')} ${[...all].join(' ')}`;
}

/** What CreateTopic and CreateSubscription say of differences. Empty if there are none. */
export const hintOf = (what: string, differences: readonly Difference[]): string =>
  differences.length === 0
    ? ''
    : `${what} exists and stays as it is. To change it: ${alterCommand(what, differences)}`;

/** Throws `code` if a difference puts data or results at risk. */
export function refuseRisks(code: ErrorCode, what: string, differences: readonly Difference[]): void {
  const risks = differences.filter(({ isRisk }) => isRisk);
  if (risks.length === 0) return;
  const values = risks.map(({ name, found, wanted }) => `${optionName(name)} ${found} (not ${wanted})`);
  const remedy = `use ensure in place of create, or run: ${alterCommand(what, risks)}`;
  const message = `${what} exists with ${values.join(', ')}, which puts data or results at risk, and create changes no setting; ${remedy}`;
  throw new RefusalError(code, message);
}

function textOf({ option, words }: Pick<Setting, 'option' | 'words'>, value: SettingValue): string {
  if (typeof value !== 'number') return String(value);
  if (option === '--retry-for <time>' && value === RETRY_FOREVER) return 'forever';
  return option.endsWith('<time>') ? timeOption(value) : (words?.[value] ?? String(value));
}
