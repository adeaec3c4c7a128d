export const HEADERS = { colour: 'grün', empty: '' } as const;
export const TRACEPARENT = '00-5d1f0c2a7b3e4968a1c4e7f20b6d9835-3c7a91e05b2f4d68-01';

/** The default limit of a message, which a client may check itself. */
export const MESSAGE_BYTES_MAX = 1024 * 1024;
/** Five messages of this size exceed the limit of a request, and gRPC's default receive limit. */
export const LARGE_BYTES = 900_000;

/** `prefix-1`, `prefix-2`, and so on. */
export const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}-${at + 1}`);
