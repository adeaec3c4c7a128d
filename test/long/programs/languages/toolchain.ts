/** Builds the clients in other languages, with Debian's compilers and libraries. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../../../support/source-files.ts';
import { missingTool } from '../../../support/tools.ts';

const BUILD_MILLISECONDS_MAX = 240_000;
const PROTO = ['message.proto', 'broker.proto', 'subscription.proto', 'access.proto'].map((file) =>
  join('seriatim', 'v1', file),
);

/** Debian's packages, each with a file that shows that it is installed. */
type Packages = Readonly<Record<string, string>>;

const PYTHON: Packages = {
  'python3-grpcio': '/usr/lib/python3/dist-packages/grpc',
  'python3-protobuf': '/usr/lib/python3/dist-packages/google/protobuf',
  'protobuf-compiler': '/usr/bin/protoc',
  'protobuf-compiler-grpc': '/usr/bin/grpc_python_plugin',
};
const GO: Packages = {
  'golang-go': '/usr/bin/go',
  'golang-google-grpc-dev': '/usr/share/gocode/src/google.golang.org/grpc',
  'golang-goprotobuf-dev': '/usr/bin/protoc-gen-go',
  'protobuf-compiler': '/usr/bin/protoc',
};

function requirePackages(packages: Packages): void {
  const missing = Object.entries(packages).filter(([, file]) => !existsSync(file));
  if (missing.length > 0) throw missingTool(`Debian's ${missing.map(([name]) => name).join(', ')}`);
}

/**
 * Generates the Python client; gives the command that runs it, to be followed by endpoint and
 * topic.
 */
export function buildPython(directory: string): readonly string[] {
  requirePackages(PYTHON);
  protoc(
    `--python_out=${directory}`,
    `--grpc_out=${directory}`,
    '--plugin=protoc-gen-grpc=/usr/bin/grpc_python_plugin',
  );
  return ['/usr/bin/python3', join(repository, 'test/long/programs/languages/client.py'), directory];
}

/** Generates and compiles the Go client, without modules: all it needs comes from Debian. */
export function buildGo(directory: string): readonly string[] {
  requirePackages(GO);
  const source = join(directory, 'src');
  mkdirSync(join(source, 'client'), { recursive: true });
  protoc(`--go_out=plugins=grpc:${source}`);
  cpSync(join(repository, 'test/long/programs/languages/client.go'), join(source, 'client', 'main.go'));
  const program = join(directory, 'client');
  const env = {
    ...process.env,
    GO111MODULE: 'off',
    GOFLAGS: '',
    GOTOOLCHAIN: 'local',
    GOPATH: `${directory}:/usr/share/gocode`,
    GOCACHE: join(directory, 'cache'),
  };
  // Debian's compiler belongs to Debian's libraries, whatever else is on the path.
  delete (env as NodeJS.ProcessEnv)['GOROOT'];
  run('/usr/bin/go', ['build', '-o', program, 'client'], { env });
  return [program];
}

function protoc(...outputs: readonly string[]): void {
  run('/usr/bin/protoc', ['-I', join(repository, 'proto'), ...outputs, ...PROTO], {});
}

function run(program: string, args: readonly string[], options: { readonly env?: NodeJS.ProcessEnv }): void {
  execFileSync(program, args, { ...options, stdio: 'pipe', timeout: BUILD_MILLISECONDS_MAX });
}
