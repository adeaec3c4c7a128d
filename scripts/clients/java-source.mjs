/** Lays out Java source as google-java-format does. */
import { camel } from './java-values.mjs';

const COLUMNS = 100;
/** A file imports those of these types that its code names. They are in the order of imports. */
const IMPORTS = [
  'com.google.protobuf.ByteString',
  ...['Duration', 'Instant'].map((name) => `java.time.${name}`),
  ...['HashMap', 'LinkedHashSet', 'List', 'Map', 'Optional', 'Set'].map((name) => `java.util.${name}`),
  'java.util.stream.Stream',
  'seriatim.client.Message',
  'seriatim.client.internal.Transport',
  ...['Access', 'Broker', 'Desk', 'Nodes', 'Subscriptions'].map((name) => `seriatim.proto.v1.${name}Grpc`),
];

/** @param {string} packageName @param {string} body */
export function sourceFile(packageName, body) {
  const words = new Set(body.replaceAll(/\/\*\*.*?\*\//gs, '').match(/(?<![\w.])[A-Z]\w+/g));
  const imports = IMPORTS.filter((name) => words.has(name.replace(/.*\./, '')));
  const parts = [
    `// Generated from proto/ by scripts/generate-clients.mjs. Do not edit.\npackage ${packageName};`,
    imports.map((name) => `import ${name};`).join('\n'),
    body,
  ];
  return `${parts.filter(Boolean).join('\n\n')}\n`;
}

/** The first line of a method or constructor. @param {string} head @param {string[]} parameters */
export function declaration(head, parameters) {
  const inOneLine = `  ${head}(${parameters.join(', ')}) {`;
  if (inOneLine.length <= COLUMNS) return inOneLine;
  const inNextLine = `      ${parameters.join(', ')}) {`;
  return `  ${head}(\n${inNextLine.length <= COLUMNS ? inNextLine : `      ${parameters.join(',\n      ')}) {`}`;
}

/** @param {{ text: string, comment: string }[]} constants */
export function enumConstants(constants) {
  return `${constants.map(({ text, comment }) => `${javadoc(comment, 2)}\n  ${text}`).join(',\n')};`;
}

/**
 * Turns a comment of a .proto file into one paragraph.
 * @param {string} comment
 * @param {number} indent
 */
export function javadoc(comment, indent) {
  const words = comment
    .replaceAll(/^- /gm, '')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll(/`([^`]+)`/g, (_, code) => `{@code ${javaName(code)}}`)
    .trim()
    .split(/\s+/);
  const margin = ' '.repeat(indent);
  const inOneLine = `${margin}/** ${words.join(' ')} */`;
  if (inOneLine.length <= COLUMNS) return inOneLine;
  const lines = [];
  let line = `${margin} *`;
  for (const word of words) {
    if (line.length + 1 + word.length > COLUMNS) {
      lines.push(line);
      line = `${margin} *`;
    }
    line += ` ${word}`;
  }
  return [`${margin}/**`, ...lines, line, `${margin} */`].join('\n');
}

/** @param {string} code */
const javaName = (code) => (/^[a-z]+(_[a-z]+)+$/.test(code) ? camel(code.replace(/_ms$/, '')) : code);
