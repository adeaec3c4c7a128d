/** Finds the names in a node's file, flags and variables that are no setting. */
import { nearestName } from '@seriatim/protocol';
import { ConfigError } from './config-error.ts';
import type { Tree } from './config-file.ts';
import { DEFAULT_ZONE_VARIABLE, SETTINGS } from './setting-names.ts';
import { settingsSchema } from './settings.ts';

const FLAGS = ['--config', ...SETTINGS.map(({ flag }) => flag)];
const VARIABLES = ['SERIATIM_CONFIG', DEFAULT_ZONE_VARIABLE, ...SETTINGS.map(({ variable }) => variable)];
/** Settings, and the objects that hold them. */
const KEYS = [...new Set(SETTINGS.flatMap(({ path, setting }) => [...path.slice(0, -1), setting]))];

/** Variables of the command `seriatim` and of the tests. They often share a shell with a node. */
const OF_OTHER_PROGRAMS =
  /^SERIATIM_(BIN|ENDPOINTS|TOKEN(_FILE)?|YES|TLS(_AUTHORITY|_CERTIFICATE|_KEY)?|TOOLS|REAL_INPUT)$/;
/** Kubernetes sets these for each service whose name begins with `seriatim`. */
const OF_A_SERVICE = /_SERVICE_(HOST|PORT)|_PORT_\d+_|_PORT=tcp:/;

/** Throws a {@link ConfigError} unless a node has this flag. */
export function refuseUnknownFlag(flag: string): void {
  if (FLAGS.includes(flag)) return;
  const advice = flag.startsWith('-')
    ? `the nearest known one is ${nearest(flag, FLAGS)}`
    : 'a value needs its flag, as in --config FILE, and a switch takes its value after "="';
  throw new ConfigError(flag, `unknown flag; ${advice}`);
}

/** Throws a {@link ConfigError} that names all unknown keys of the configuration file. */
export function refuseUnknownSettings(tree: Tree, file: string | undefined): void {
  const unknown = (settingsSchema.safeParse(tree).error?.issues ?? []).flatMap((issue) =>
    issue.code === 'unrecognized_keys' ? issue.keys.map((key) => ({ parent: issue.path, key })) : [],
  );
  const found = unknown.map(({ parent, key }) => {
    const name = [...parent, key].join('.');
    const known = parent[0] === 'peers' ? nearest(key, ['id', 'address']) : nearest(name, KEYS);
    const [outer, inner] = known.split('.');
    const written = inner === undefined ? `"${outer}"` : `"${inner}" inside "${outer}"`;
    return { name, text: `unknown setting ${JSON.stringify(key)} (the nearest known one is ${written})` };
  });
  if (found[0] === undefined) return;
  throw new ConfigError(found[0].name, `${file} has the ${found.map(({ text }) => text).join(', and the ')}`);
}

/**
 * A warning for each unknown variable that begins with `SERIATIM_`. It is no error, because other
 * programs share the environment. A warning never shows the value, which might be a secret.
 */
export function unknownVariables(environment: Readonly<Record<string, string | undefined>>): string[] {
  return Object.entries(environment)
    .filter(([name, value]) => /^SERIATIM_/i.test(name) && value !== undefined && !VARIABLES.includes(name))
    .filter(([name, value]) => !OF_OTHER_PROGRAMS.test(name) && !OF_A_SERVICE.test(`${name}=${value}`))
    .map(
      ([name]) =>
        `the unknown variable ${name} is ignored; the nearest known one is ${nearest(name, VARIABLES)}`,
    );
}

/**
 * Prefers a known name that has all letters of `name` in their order. So `dataDir` finds
 * `dataDirectory`, and `messageBytesMax` finds `limits.messageBytesMax`.
 */
function nearest(name: string, known: readonly string[]): string {
  const letters = (text: string): string[] => [...text.toLowerCase().replace(/^seriatim|[^a-z]/g, '')];
  const given = letters(name);
  const hasAllLetters = (one: string): boolean =>
    letters(one).reduce((found, letter) => found + Number(letter === given[found]), 0) === given.length;
  const [shortest] = known.filter(hasAllLetters).sort((a, b) => a.length - b.length);
  return shortest ?? nearestName(name, known) ?? '';
}
