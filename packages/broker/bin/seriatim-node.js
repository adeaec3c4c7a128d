#!/usr/bin/env -S node --initial-old-space-size=256 --no-concurrent-array-buffer-sweeping
// A node's newest records live for seconds: in a small old generation they cause a full collection
// every two seconds at low rates, and a tenth of the CPU at high ones.
// With concurrent sweeping, V8 would start a young collection while a thread still frees buffers,
// and all buffers in flight would count as old. A larger young generation makes pauses longer.
// CommonJS on purpose: libuv reads the size of its pool when the pool is first
// used, and Node's loader of ES modules uses it.
process.env.UV_THREADPOOL_SIZE ??= '8';
// V8 has made its heap, and reads this option no more. While it is set, Node rejects the compiled
// code of its own modules, and compiles them again.
require('node:v8').setFlagsFromString('--initial-old-space-size=0');
const PROGRAM = '../dist/node/program/main.js';
// `require` is faster, but some versions of Node can't use it for ES modules.
const loading = process.features.require_module ? Promise.resolve(require(PROGRAM)) : import(PROGRAM);
loading.then(({ main }) => main(process.argv.slice(2)));
