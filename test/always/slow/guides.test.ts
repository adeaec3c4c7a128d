/** The README and the pages for application authors say what the client does. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_CONSUMER_CONFIG, DEFAULT_PRODUCER_CONFIG } from '@seriatim/client';
import { DEFAULT_TOPIC_SETTINGS, timeOption } from '@seriatim/protocol';
import { TestBroker } from '@seriatim/testing';
import ts from 'typescript-oldest';
import { describe, expect, it } from 'vitest';
import { repository, sourceFiles } from '../../support/source-files.ts';

const GUIDES = [
  'README.md',
  ...['start', 'concepts', 'build'].flatMap((part) =>
    sourceFiles(`docs/${part}`, ['.md']).map(({ path }) => path),
  ),
  ...'admin changing-state connections consuming opentelemetry retention sending steps test-broker timers'
    .split(' ')
    .map((name) => `docs/reference/${name}.md`),
];

/** What a sample may use without declaring it. */
const SAMPLE_CONTEXT = `
  const cluster: import('seriatim').Cluster;
  const producer: import('seriatim').OrderedProducer;
  const consumer: import('seriatim').Consumer;
  const subscriptions: typeof cluster.admin.subscriptions;
  const broker: import('seriatim/testing').TestBroker;
  const Cluster: typeof import('seriatim').Cluster;
  const TestBroker: typeof import('seriatim/testing').TestBroker;
  const tracer: import('@opentelemetry/api').Tracer;
  const bill: Application, book: Application, startMyService: Application;
  type Application = (...given: unknown[]) => Promise<void>;
`;

const page = (path: string): string => readFileSync(join(repository, path), 'utf8');
const matches = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map((match) => match[1] ?? '');

/** The first two cells of each table row under a heading, without backticks. */
function tableUnder(path: string, heading: string): Record<string, string> {
  const section =
    page(path)
      .split(/^#+ /m)
      .find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const rows = section.replaceAll('`', '').matchAll(/^\| ([a-z]\w*) \| (.*?) \|/gm);
  return Object.fromEntries([...rows].map(([, name, value]) => [name, value]));
}

/** Defaults as the reference writes them: a duration has its short name and a unit. */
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
  });

  it('list exactly the administrative calls', async () => {
    await using broker = await TestBroker.start();
    const calls = Object.entries(broker.cluster.admin).map(([name, verbs]) => [
      name,
      Object.keys(verbs).join(', '),
    ]);
    const documented = tableUnder('docs/reference/admin.md', 'Administration');
    expect(documented).toEqual(Object.fromEntries(calls));
  });

  it('have TypeScript samples that compile', { timeout: 60_000 }, () => {
    const samples = new Map([
      [join(repository, 'sample-context.ts'), `export {}; declare global {${SAMPLE_CONTEXT}}`],
    ]);
    for (const path of GUIDES) {
      for (const [index, code] of matches(page(path), /^```ts\n(.*?)^```$/gms).entries())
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
  const reference = 'docs/reference/client.md';

  it('has exactly the defaults of producers and consumers', () => {
    expect(tableUnder(reference, 'Producer')).toEqual(asDocumented(DEFAULT_PRODUCER_CONFIG));
    expect(tableUnder(reference, 'Consumer')).toEqual(asDocumented(DEFAULT_CONSUMER_CONFIG));
  });

  it('has the defaults of topics and subscriptions', async () => {
    await using broker = await TestBroker.start();
    const { partitions } = await broker.cluster.admin.topics.create({ name: 't' });
    expect(tableUnder(reference, 'Topic')).toMatchObject(
      asDocumented({ partitions, ...DEFAULT_TOPIC_SETTINGS }),
    );
    const created = await broker.cluster.admin.subscriptions.create({ topic: 't', name: 's' });
    const documented = tableUnder(reference, 'Subscription');
    expect(Object.keys(documented)).toHaveLength(11);
    const steps = {
      steps: created.steps ?? false,
      timersInOrder: created.timersInOrder ?? false,
      emitsTo: created.emitsTo ?? 'none',
    };
    expect(
      asDocumented({ ...created, ...steps, deadLetterTopic: created.deadLetterTopic || 'none' }),
    ).toMatchObject(documented);
  });
});
