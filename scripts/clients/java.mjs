/** @param {import('./model.mjs').Model} _model @returns {Record<string, string>} */
export function javaFiles(_model) {
  return {};
}
