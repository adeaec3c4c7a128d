/**
 * Writes the end of docs/reference/http.md from openapi.json. After a change of the routes, run
 * `npx vitest run test/quick/docs --update`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repository } from '../../support/source-files.ts';

interface Schema {
  readonly $ref?: string;
  readonly anyOf?: readonly Schema[];
  readonly type?: string;
  readonly description?: string;
  readonly default?: string | boolean;
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly properties?: Record<string, Schema>;
}

interface Answer {
  readonly description: string;
  readonly content?: Record<string, { readonly schema?: Schema }>;
  readonly headers?: Record<string, { readonly description: string }>;
}

interface Operation {
  readonly summary: string;
  readonly description: string;
  readonly parameters: readonly { readonly $ref: string }[];
  readonly requestBody?: { readonly description: string };
  readonly responses: Record<string, Answer>;
}

interface Parameter {
  readonly in: string;
  readonly required?: boolean;
  readonly description?: string;
  readonly schema: Schema;
}

interface OpenApi {
  readonly paths: Record<string, Record<string, Operation>>;
  readonly components: {
    readonly parameters: Record<string, Parameter>;
    readonly schemas: Record<string, Schema>;
  };
}

const MARK = '<!-- `npx vitest run test/quick/docs --update` writes the rest from openapi.json. -->';

const code = (text: string): string => `\`${text}\``;
const nameOf = (reference: string): string => reference.slice(reference.lastIndexOf('/') + 1);
const wrapped = (text: string): string => text.replace(/(.{1,100})(?: |$)/g, '$1\n').trimEnd();
const isRefusal = (answer: Answer): boolean => bodyOf(answer) === code('Refusal');

/** Rows that repeat come once. Without rows, there is no table. */
function table(head: readonly string[], rows: readonly (readonly string[])[]): string[] {
  if (rows.length === 0) return [];
  const [first, ...lines] = [head, ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  return [[first, `|${'---|'.repeat(head.length)}`, ...new Set(lines)].join('\n')];
}

function bodyOf({ content = {} }: Answer): string {
  return Object.entries(content)
    .flatMap(([type, { schema = {} }]) =>
      (schema.anyOf ?? [schema]).map(({ $ref }) => code($ref === undefined ? type : nameOf($ref))),
    )
    .join(', ');
}

function routeSection(route: string, operation: Operation): string[] {
  const { summary, description, parameters, requestBody, responses } = operation;
  const names = parameters.map(({ $ref }) => code(nameOf($ref))).join(', ');
  const answers = Object.entries(responses).filter(([, answer]) => !isRefusal(answer));
  const statuses = answers.map(([status, answer]) => [status, bodyOf(answer), answer.description]);
  const headers = answers
    .flatMap(([, answer]) => Object.entries(answer.headers ?? {}))
    .map(([name, header]) => [code(name), header.description]);
  return [
    `## ${summary}`,
    code(route),
    wrapped(`${description} [Parameters](#parameters): ${names}.`),
    ...(requestBody === undefined ? [] : [wrapped(`**Body:** ${requestBody.description}`)]),
    ...table(['Status', 'Body', 'Meaning'], statuses),
    ...table(['Header of the answer', 'Meaning'], headers),
  ];
}

function parameterRow([name, parameter]: [string, Parameter]): string[] {
  const absent = parameter.required ? 'required' : String(parameter.schema.default ?? '');
  return [code(name), parameter.in, absent, parameter.description ?? ''];
}

function fieldRows({ properties = {}, required = [] }: Schema, prefix = ''): string[][] {
  return Object.entries(properties).flatMap(([name, field]) => {
    const path = prefix + name + (required.includes(name) ? '' : '?');
    if (field.properties !== undefined) return fieldRows(field, `${path}.`);
    const type = field.enum?.map(code).join(' or ') ?? field.type ?? code(nameOf(field.$ref ?? ''));
    return [[code(path), type, field.description ?? '']];
  });
}

function paragraphs({ paths, components }: OpenApi): string[] {
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      route: `${method.toUpperCase()} ${path}`,
      operation,
    })),
  );
  const refusals = routes
    .flatMap(({ operation }) => Object.entries(operation.responses))
    .filter(([status, answer]) => status !== 'default' && isRefusal(answer))
    .map(([status, { description }]) => [status, description]);
  return [
    ...routes.flatMap(({ route, operation }) => routeSection(route, operation)),
    '## Parameters',
    ...table(['Name', 'In', 'Default', 'Meaning'], Object.entries(components.parameters).map(parameterRow)),
    '## Refusals',
    'The body is a [`Refusal`](#refusal), also for other statuses than these.',
    ...table(['Status', 'Meaning'], refusals),
    '## Bodies',
    'A `?` marks an optional field.',
    ...Object.entries(components.schemas).flatMap(([name, schema]) => [
      `### ${name}`,
      ...table(['Field', 'Type', 'Meaning'], fieldRows(schema)),
    ]),
  ];
}

it('http.md has the routes, parameters, refusals and bodies of openapi.json', async () => {
  const path = join(repository, 'docs/reference/http.md');
  const api: OpenApi = JSON.parse(readFileSync(join(repository, 'docs/reference/openapi.json'), 'utf8'));
  const page = readFileSync(path, 'utf8');
  expect(page).toContain(MARK);
  const written = page.slice(0, page.indexOf(MARK));
  await expect(`${written}${[MARK, ...paragraphs(api)].join('\n\n')}\n`).toMatchFileSnapshot(path);
});
