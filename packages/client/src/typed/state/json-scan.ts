/** Walks through JSON texts without building values. Each walk ends, also in a text that is no JSON. */

const [QUOTE, BACKSLASH, COMMA, COLON] = [0x22, 0x5c, 0x2c, 0x3a];
const [OBJECT_START, OBJECT_END, ARRAY_START, ARRAY_END] = [0x7b, 0x7d, 0x5b, 0x5d];

/** The index of the colon, comma or bracket after the value that begins at `start`. */
export function endOfValue(json: string, start: number): number {
  for (let at = start, depth = 0; at < json.length; at++) {
    const code = json.charCodeAt(at);
    if (code === QUOTE) at = endOfText(json, at);
    else if (code === OBJECT_START || code === ARRAY_START) depth++;
    else if (code === OBJECT_END || code === ARRAY_END) {
      if (depth-- === 0) return at;
    } else if (depth === 0 && (code === COMMA || code === COLON)) return at;
  }
  return json.length;
}

/** True if `read` is the text `stored` without some of its fields. */
export function isStoredWithout(read: string | undefined, stored: string | undefined): boolean {
  if (read === undefined || stored === undefined) return false;
  let storedAt = 0;
  for (let at = 0; at < read.length; ) {
    const code = read.charCodeAt(at);
    const end = code === QUOTE ? endOfText(read, at) + 1 : at + 1;
    let equal = 0;
    while (at + equal < end && read.charCodeAt(at + equal) === stored.charCodeAt(storedAt + equal)) equal++;
    if (at + equal === end) {
      at = end;
      storedAt += equal;
    } else if (code === OBJECT_END && stored.charCodeAt(storedAt) === COMMA) {
      storedAt = endOfField(stored, storedAt + 1);
    } else if (equal > 0 && read.charCodeAt(end) === COLON) {
      storedAt = endOfField(stored, storedAt);
      if (stored.charCodeAt(storedAt++) !== COMMA) return false;
    } else return false;
  }
  return storedAt === stored.length;
}

const endOfField = (json: string, start: number): number => endOfValue(json, endOfValue(json, start) + 1);

/** The index of the quote that ends the text at `start`. */
function endOfText(json: string, start: number): number {
  for (let at = start + 1; at < json.length; at++) {
    const code = json.charCodeAt(at);
    if (code === QUOTE) return at;
    if (code === BACKSLASH) at++;
  }
  return json.length;
}
