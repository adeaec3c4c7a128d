/** The library has no types. */
declare module 'hpack.js' {
  import type { Duplex } from 'node:stream';

  type Coder<Kind> = { create(options: { table: { maxSize: number } }): Kind };
  const hpack: { compressor: Coder<Duplex>; decompressor: Coder<Duplex & { execute(): void }> };
  export = hpack;
}
