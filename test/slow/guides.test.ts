/** The README, the pages for application authors and the doc comments say what the client does. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_CONSUMER_CONFIG, DEFAULT_PRODUCER_CONFIG } from '@seriatim/client';
import { DEFAULT_TOPIC_SETTINGS, timeOption } from '@seriatim/protocol';
import { TestBroker } from '@seriatim/testing';
import ts from 'typescript-oldest';
import { describe, expect, it } from 'vitest';
import { repository, sourceFiles } from '../support/source-files.ts';

const GUIDES = [
  'README.md',
  ...['start', 'concepts', 'build'].flatMap((part) =>
    sourceFiles(`docs/${part}`, ['.md']).map(({ path }) => path),
  ),
  'docs/reference/languages.md',
  'docs/reference/rare-cases.md',
];

/** The files from whose doc comments the API reference is generated. */
const SOURCES = ['client', 'testing', 'opentelemetry', 'postgres'].flatMap((name) =>
  sourceFiles(`packages/${name}/src`, ['.ts']),
);

/** What a sample may use without declaring it. */
const SAMPLE_CONTEXT = `
  const cluster: import('seriatim').Cluster;
  const producer: import('seriatim').OrderedProducer;
  const consumer: import('seriatim').Consumer;
  const subscriptions: typeof cluster.admin.subscriptions;
  const broker: import('seriatim/testing').TestBroker;
  const Cluster: typeof import('seriatim').Cluster;
  const TestBroker: typeof import('seriatim/testing').TestBroker;
  const fakeMessage: typeof import('seriatim').fakeMessage;
  const instrumentSeriatim: typeof import('seriatim/opentelemetry').instrumentSeriatim;
  const contextOf: typeof import('seriatim/opentelemetry').contextOf;
  const z: typeof import('zod').z;
  const tracer: import('@opentelemetry/api').Tracer;
  const bill: Application, book: Application, startMyService: Application;
  type Application = (...given: unknown[]) => Promise<void>;
`;

const page = (path: string): string => readFileSync(join(repository, path), 'utf8');
const matches = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map((match) => match[1] ?? '');

const samplesIn = (text: string): string[] => matches(text, /^```ts\n(.*?)^```$/gms);

/** The doc comments of a source text, as Markdown. */
function commentsIn(text: string): string {
  const comments = matches(text, /\/\*\*(.*?)\*\//gs).join('\n');
  return comments.replace(/^ *\* ?/gm, '');
}

const commentOf = (node: ts.Node): string => commentsIn(node.getFullText().replace(node.getText(), ''));

function typeNamed(name: string): ts.Statement {
  const start = new RegExp(`^export (?:interface|type) ${name}\\b`, 'm');
  const text = SOURCES.find((file) => start.test(file.text))?.text ?? '';
  const { statements } = ts.createSourceFile('source.ts', text, ts.ScriptTarget.ESNext, true);
  const found = statements.find((statement) => start.test(statement.getText()));
  if (found === undefined) throw new Error(`no source file exports the type ${name}`);
  return found;
}

/** The members of a type that have a doc comment, by name. */
function documentedMembers(name: string): [string, ts.TypeElement][] {
  const type = typeNamed(name);
  const { members } = (ts.isTypeAliasDeclaration(type) ? type.type : type) as ts.TypeLiteralNode;
  return members.filter(commentOf).map((member) => [member.name?.getText() ?? '', member]);
}

/** The defaults that the doc comments of a type's options give. */
function defaultsOf(type: string): Record<string, string> {
  const defaults = documentedMembers(type).flatMap(([name, member]) => {
    const [value] = matches(commentOf(member).replaceAll(',', ''), /@defaultValue `?(\w+)/g);
    return value === undefined ? [] : [[name, /^\d+$/.test(value) ? Number(value) : value]];
  });
  return asDocumented(Object.fromEntries(defaults));
}

/** The first two cells of each table row in the doc comment of a type, without backticks. */
function tableOf(type: string): Record<string, string> {
  const rows = commentOf(typeNamed(type)).matchAll(/^\| `(\w+)` \| `(\w+)` \|/gm);
  return Object.fromEntries([...rows].map(([, name, value]) => [name, value]));
}

/** Defaults in one form: a duration has its short name and a unit. */
function asDocumented(defaults: object): Record<string, string> {
  return Object.fromEntries(
    Object.entries(defaults).map(([name, value]) => {
      const short = name.replace(/(Milliseconds|Ms)$/, '');
      return [short, short === name ? `${value}` : timeOption(value)];
    }),
  );
}

describe('the guides', () => {
  it('and the examples get all their clients from a Cluster', () => {
    const files = [...GUIDES, ...sourceFiles('examples', ['.mjs', '.ts']).map(({ path }) => path)];
    const oldForm = /new (OrderedProducer|PartitionProducer|Reader|Consumer)\(/;
    expect(files.filter((path) => oldForm.test(page(path)))).toEqual([]);
    expect(SOURCES.filter(({ text }) => oldForm.test(commentsIn(text)))).toEqual([]);
  });

  it('have TypeScript samples that compile, as do the doc comments', { timeout: 60_000 }, () => {
    const samples = new Map([
      [join(repository, 'sample-context.ts'), `export {}; declare global {${SAMPLE_CONTEXT}}`],
    ]);
    const texts = [
      ...GUIDES.map((path) => ({ path, text: page(path) })),
      ...SOURCES.map(({ path, text }) => ({ path, text: commentsIn(text) })),
    ];
    for (const { path, text } of texts) {
      for (const [index, code] of samplesIn(text).entries())
        samples.set(join(repository, `${path}.${index}.ts`), `${code}export {};`);
    }
    const options: ts.CompilerOptions = {
      strict: true,
      noEmit: true,
      target: ts.ScriptTarget.ESNext,
      module: ts.ModuleKind.NodeNext,
      types: ['node'],
      typeRoots: [join(repository, 'node_modules/@types')],
    };
    const host = ts.createCompilerHost(options);
    host.readFile = (path) => samples.get(path) ?? ts.sys.readFile(path);
    const program = ts.createProgram([...samples.keys()], options, host);
    const problems = [...samples.keys()].flatMap((path) => {
      const file = program.getSourceFile(path);
      return [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)];
    });
    expect(samples.size).toBeGreaterThan(20);
    expect(ts.formatDiagnostics(problems, host)).toBe('');
  });
});

describe('the client reference', () => {
  it('has a TypeScript sample in each example', () => {
    const comments = SOURCES.map(({ text }) => commentsIn(text)).join('\n');
    const starts = matches(comments, /@example\s+(\S+)/g);
    expect(starts.length).toBeGreaterThan(10);
    expect(new Set(starts)).toEqual(new Set(['```ts']));
  });

  it('describes exactly the administrative calls', async () => {
    await using broker = await TestBroker.start();
    const calls = Object.entries(broker.cluster.admin).map(([name, verbs]) => [
      name,
      new Set(Object.keys(verbs)),
    ]);
    const documented = documentedMembers('ClusterAdmin').map(([name, member]) => {
      const verbs = documentedMembers((member as ts.PropertySignature).type?.getText() ?? name);
      return [name, new Set(verbs.map(([verb]) => verb))];
    });
    expect(Object.fromEntries(documented)).toEqual(Object.fromEntries(calls));
  });

  it('has exactly the defaults of producers and consumers', () => {
    expect(defaultsOf('ProducerConfig')).toEqual(asDocumented(DEFAULT_PRODUCER_CONFIG));
    expect(defaultsOf('ConsumerConfig')).toEqual(asDocumented(DEFAULT_CONSUMER_CONFIG));
  });

  it('has the defaults of topics and subscriptions', async () => {
    await using broker = await TestBroker.start();
    const { partitions } = await broker.cluster.admin.topics.create({ name: 't' });
    expect(tableOf('NewTopic')).toMatchObject(asDocumented({ partitions, ...DEFAULT_TOPIC_SETTINGS }));
    const created = await broker.cluster.admin.subscriptions.create({ topic: 't', name: 's' });
    const documented = defaultsOf('NewSubscription');
    expect(Object.keys(documented)).toHaveLength(13);
    const withSteps = await broker.cluster.admin.subscriptions.create({
      topic: 't',
      name: 'steps',
      steps: true,
    });
    const steps = {
      steps: created.steps ?? false,
      timersInOrder: withSteps.timersInOrder,
      emitsTo: created.emitsTo ?? 'none',
      expireAfter: created.expireAfterMilliseconds ?? 0,
    };
    expect(
      asDocumented({ ...created, ...steps, deadLetterTopic: created.deadLetterTopic || 'none' }),
    ).toMatchObject(documented);
  });
});
