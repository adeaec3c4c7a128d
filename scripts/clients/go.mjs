/** @param {import('./model.mjs').Model} _model @returns {Record<string, string>} */
export function goFiles(_model) {
  return {};
}
