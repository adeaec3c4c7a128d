/** Installs a client's libraries at one end of their ranges, and runs the client's tests. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { GO_MODULE, GO_PATH } from '../../conformance/drivers/go.ts';
import { developmentPython } from '../../support/python-package.ts';
import { repository } from '../../support/source-files.ts';

export const BOUNDS = ['lowest', 'newest'] as const;
type Bound = (typeof BOUNDS)[number];

/** Each gets an empty directory, prints the versions that it uses, and throws if a test fails. */
export const CLIENT_TESTS: Readonly<Record<string, (bound: Bound, directory: string) => void>> = {
  typescript,
  go,
  python,
  java,
};

const VARIABLES = {
  PATH: GO_PATH,
  SERIATIM_BIN: join(repository, 'packages/cli/bin/seriatim.js'),
  MAVEN_OPTS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC',
};
const PRINT_REQUIREMENTS = `import tomllib
project = tomllib.load(open("pyproject.toml", "rb"))["project"]
print(*sum(project["optional-dependencies"].values(), project["dependencies"]), sep="\\n")`;
const VERSIONS_PLUGIN = 'org.codehaus.mojo:versions-maven-plugin:2.18.0';

/** Only OpenTelemetry's API has a range. The package names one version of each other library. */
function typescript(bound: Bound, directory: string): void {
  const manifest = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8'));
  const peers = Object.entries<string>(manifest.peerDependencies).map(
    ([name, range]) => `${name}@${bound === 'lowest' ? range.replace('^', '') : range}`,
  );
  const sdks = ['@opentelemetry/sdk-metrics', '@opentelemetry/sdk-trace-node'].map(
    (name) => `${name}@${bound === 'lowest' ? '' : '^'}${manifest.devDependencies[name]}`,
  );
  run(directory, ['npm', 'install', '--prefix', '.', '--no-audit', '--no-fund', ...peers, ...sdks]);
  run(directory, ['npm', 'ls', '--prefix', '.']);
  const config = join(import.meta.dirname, 'vitest.config.ts');
  run(repository, ['npx', 'vitest', 'run', '--config', config], { LIBRARIES_DIRECTORY: directory });
}

/** A go.mod names the lowest versions. */
function go(bound: Bound, directory: string): void {
  for (const module of [GO_MODULE, join(GO_MODULE, 'seriatimotel')]) {
    for (const file of ['go.mod', 'go.sum']) cpSync(join(module, file), join(directory, file));
    const copy = `-modfile=${join(directory, 'go.mod')}`;
    // With `-u`, Go would also ask the proxy for our own module, which is not published.
    const libraries = readFileSync(join(module, 'go.mod'), 'utf8').match(/(?<=^\t)(?!seriatim\.)\S+/gm) ?? [];
    if (bound === 'newest') run(module, ['go', 'get', copy, ...libraries.map((name) => `${name}@upgrade`)]);
    console.log(readFileSync(join(directory, 'go.mod'), 'utf8'));
    run(module, ['go', 'test', copy, '-mod=mod', '-count=1', './...']);
  }
}

function python(bound: Bound, directory: string): void {
  const client = copyClient('python', directory);
  const listed = execFileSync(developmentPython(), ['-c', PRINT_REQUIREMENTS], {
    cwd: client,
    encoding: 'utf8',
  });
  const requirements = (bound === 'lowest' ? listed.replaceAll('>=', '==') : listed).trim().split('\n');
  // The tests need OpenTelemetry's SDK, in the version of its API.
  const sdk = requirements
    .filter((one) => one.startsWith('opentelemetry-api'))
    .map((api) => api.replace('-api', '-sdk'));
  run(directory, [developmentPython(), '-m', 'venv', '--without-pip', 'venv']);
  const program = join(directory, 'venv/bin/python');
  const pip = [developmentPython(), '-m', 'pip', '--python', program, '--disable-pip-version-check'];
  run(client, [...pip, 'install', '--quiet', '--no-compile', 'pytest', ...requirements, ...sdk]);
  run(client, [...pip, 'freeze']);
  const pytest = [program, '-m', 'pytest', '-q'];
  run(client, pytest);
  run(client, [...pytest, '-p', 'pytest_seriatim', 'tests/real_node'], { PYTHONPATH: join(client, 'src') });
}

/** pom.xml names the lowest versions. The newest ones have the same major version. */
function java(bound: Bound, directory: string): void {
  const client = copyClient('java', directory);
  const maven = ['mvn', '--batch-mode', '--quiet', '-Dquick'];
  if (bound === 'newest') {
    const libraries = ['grpc', 'jackson', 'opentelemetry', 'junit'].map((name) => `${name}.version`);
    const onlyReleases = '-Dmaven.version.ignore=.*-.*';
    const limits = [`-DincludeProperties=${libraries.join(',')}`, '-DallowMajorUpdates=false', onlyReleases];
    run(client, [...maven, `${VERSIONS_PLUGIN}:update-properties`, ...limits]);
  }
  console.log(
    readFileSync(join(client, 'pom.xml'), 'utf8')
      .match(/<\w+\.version>.*/g)
      ?.join('\n'),
  );
  run(client, [...maven, 'test']);
}

/** Gives the folder of the copy. Builds and tests also read `proto`. */
function copyClient(name: string, directory: string): string {
  const filter = (path: string): boolean => !/^(?:\..*|target|__pycache__)$/.test(basename(path));
  for (const path of [`clients/${name}`, 'proto'])
    cpSync(join(repository, path), join(directory, path), { recursive: true, filter });
  return join(directory, 'clients', name);
}

function run(
  cwd: string,
  [program = '', ...args]: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): void {
  execFileSync(program, args, { cwd, env: { ...process.env, ...VARIABLES, ...variables }, stdio: 'inherit' });
}
