/** Shows the bytes of messages to people. The API gives them in Base64. */

/** Deeper JSON is not indented further. */
const DEPTH_MAX = 8;

export const toBase64 = (text: string): string =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''));

/** Null if the bytes are not text. With `isCut`, they may end within a character. */
export function textOf(base64: string, isCut = false): string | null {
  try {
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut });
    return /[^\P{Cc}\t\r\n]/u.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** Text, or hexadecimal digits. */
export function decoded(base64: string, isCut = false): string {
  const hex = (character: string): string => character.charCodeAt(0).toString(16).padStart(2, '0');
  return textOf(base64, isCut) ?? `(binary) ${Array.from(atob(base64), hex).join(' ')}`;
}

/** Indents JSON. It changes only the spaces, because parsing would round large numbers. */
export function indented(text: string): string {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  let depth = 0;
  const newLine = (): string => `\n${'  '.repeat(Math.min(depth, DEPTH_MAX))}`;
  return text.replace(/"(?:[^"\\]|\\.)*"|\[\]|\{\}|[[\]{},:\s]/g, (part) => {
    if (part === ':') return ': ';
    if (part.trim().length !== 1) return part.trim();
    const closes = ']}'.includes(part);
    if (part !== ',') depth += closes ? -1 : 1;
    return closes ? newLine() + part : part + newLine();
  });
}
