/** A handler throws this if a message can never be handled, however often it is tried. */
export class RejectMessage extends Error {
  constructor(reason: string, options: { readonly cause?: unknown } = {}) {
    super(reason, options);
    this.name = 'RejectMessage';
  }
}
