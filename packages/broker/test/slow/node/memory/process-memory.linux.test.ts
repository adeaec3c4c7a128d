/** Each case runs the compiled code in a process of its own, whose memory nothing else changes. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const compiled = (path: string): string => JSON.stringify(new URL(`../../../../../${path}`, import.meta.url));

/** Returns by how many MiB the memory had grown at each call of `mark`. */
function marksOf(steps: string): number[] {
  const program = `
    import { processMemory } from ${compiled('broker/dist/node/memory/process-memory.js')};
    const memory = processMemory();
    const [start, marks] = [memory.residentBytes(), []];
    const mark = (bytes = memory.residentBytes()) => marks.push((bytes - start) / 2 ** 20);
    const { stdout } = process;
    ${steps}
    stdout.write(JSON.stringify(marks));
  `;
  const cwd = mkdtempSync(join(tmpdir(), 'seriatim-memory-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const command = ['ulimit -n 256 && exec "$0" --input-type=module -e "$1"', process.execPath, program];
  return JSON.parse(execFileSync('sh', ['-c', ...command], { cwd, encoding: 'utf8' }));
}

/** Allocates 128 MiB, and keeps every hundredth buffer. */
const FLOOD = `
  (() => {
    const buffers = Array.from({ length: 8_192 }, () => Buffer.alloc(16_384, 1));
    mark();
    globalThis.kept = buffers.filter((_, at) => at % 100 === 91);
  })();
`;

it('gives back the memory of dead buffers that lie between live ones', () => {
  const [peak, left] = marksOf(`${FLOOD} memory.collect(); memory.release(); mark();`);
  expect(peak).toBeGreaterThan(120);
  expect(left).toBeLessThan(40);
});

it('measures while no descriptor is free, and gives memory back afterwards', () => {
  const [peak, left] = marksOf(`
    import { closeSync, openSync } from 'node:fs';
    const opened = [];
    try { for (;;) opened.push(openSync(process.execPath)); } catch {}
    ${FLOOD}
    memory.collect();
    memory.release();
    for (const descriptor of opened) closeSync(descriptor);
    memory.release();
    mark();
  `);
  expect(peak).toBeGreaterThan(120);
  expect(left).toBeLessThan(40);
});

it("counts LevelDB's process, which stays small under many reads at once", () => {
  const [withChild = 0, alone = 0] = marksOf(`
    import { ResidentMemory } from ${compiled('broker/dist/node/memory/resident-memory.js')};
    import { RealClock } from ${compiled('broker/dist/runtime/real-clock.js')};
    import { LevelIndexStore } from ${compiled('storage/dist/index.js')};
    const store = new LevelIndexStore({ directory: 'index', clock: new RealClock(), onDiscarded() {} });
    await store.write([['a', Buffer.alloc(4_000)]]);
    await Promise.all(Array.from({ length: 1_000 }, () => store.read([...'aaaaaaaa']).then(() => {})));
    const resident = new ResidentMemory();
    resident.bytes(0);
    await store.close();
    mark(resident.bytes(1));
    mark(resident.bytes(10_000));
  `);
  expect(withChild - alone).toBeGreaterThan(5);
  expect(withChild - alone).toBeLessThan(80);
});
