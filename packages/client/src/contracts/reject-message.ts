/** A handler throws or returns this if a message can never be handled. */
export class RejectMessage extends Error {
  constructor(reason: string, options: { readonly cause?: unknown } = {}) {
    super(reason, options);
    this.name = 'RejectMessage';
  }
}
