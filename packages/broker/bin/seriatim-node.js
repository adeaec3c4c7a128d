#!/usr/bin/env -S node --initial-old-space-size=256 --no-concurrent-array-buffer-sweeping
// A node's newest records live for seconds: in a small old generation they cause a full collection
// every two seconds at low rates, and a tenth of the CPU at high ones. Measured:
// docs/reference/performance.md, which also explains the second option.
// CommonJS on purpose: libuv reads the size of its pool when the pool is first
// used, and Node's loader of ES modules uses it.
process.env.UV_THREADPOOL_SIZE ??= '8';
import('../dist/node/program/main.js').then(({ main }) => main(process.argv.slice(2)));
