import { createRequire } from 'node:module';

const GLIBC = 'libc.so.6';

/** What we use of ffi-rs. The package is optional, so the build can't rely on its types. */
interface Binding {
  readonly DataType: { readonly I32: number; readonly U64: number };
  open(library: { readonly library: string; readonly path: string }): void;
  load(call: object): unknown;
}

/**
 * Loads glibc's `malloc_trim`. Without it, glibc gives back only the end of its heap, so one live
 * buffer keeps all freed ones before it resident. Returns undefined if glibc, the optional package
 * ffi-rs or a free descriptor is missing.
 */
export function loadMallocTrim(): (() => void) | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    // The package's entry chooses its binary from a diagnostic report. For that, Node looks up the
    // host name of each open socket, and blocks meanwhile. So we load the binary ourselves.
    const entry = createRequire(import.meta.url).resolve('ffi-rs');
    const system = `linux-${process.arch}-gnu`;
    // With the file's name: Node never reads a package.json again that it once could not open.
    const binding: Binding = createRequire(entry)(`@yuuang/ffi-rs-${system}/ffi-rs.${system}.node`);
    binding.open({ library: GLIBC, path: GLIBC });
    const trim = (): void =>
      void binding.load({
        library: GLIBC,
        funcName: 'malloc_trim',
        retType: binding.DataType.I32,
        paramsType: [binding.DataType.U64],
        paramsValue: [0],
        freeResultMemory: false,
      });
    // musl answers to the name of glibc. Only a call shows whether the function exists.
    trim();
    return trim;
  } catch {
    return undefined;
  }
}
