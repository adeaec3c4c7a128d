import type { Message } from '@seriatim/protocol';
import type { Json } from './api.ts';
import { decoded, indented, visibleName } from './bytes.ts';

/** Characters of Base64 that are shown of a value: in its row, and when the row is opened. */
const [SHORT, LONG] = [120, 64_000];

type Content = Json<Pick<Message, 'key' | 'value' | 'headers'>>;

const shown = (bytes: string, length: number): string =>
  bytes.length > length ? `${decoded(bytes.slice(0, length), true)} …` : decoded(bytes);

export const beginningOf = (value: string): string => shown(value, SHORT);

/** The key, the headers and the value of a message, as text. */
export function MessageContent({ message: { key, value, headers } }: { message: Content }) {
  const fields = [...(key === '' ? [] : [{ name: '(key)', value: key }]), ...headers];
  const lines = fields.map((one) => `${visibleName(one.name)}: ${shown(one.value, LONG)}`);
  return <pre>{[...lines, indented(shown(value, LONG)) || '(empty)'].join('\n')}</pre>;
}
