/** Runs inside each process of the aging soak. It is CommonJS, as the node's program is. */
const { renameSync, writeFileSync } = require('node:fs');
const { setFlagsFromString } = require('node:v8');
const { runInNewContext } = require('node:vm');

/** A counter starts so far below its boundary. */
const DISTANCE = 20;

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

/** @type {Set<string>} */
const crossed = new Set();
/** @type {Map<string, number>} */
const instances = new Map();
let firstTurn = 0;

/**
 * The instances of a counter start below 2^31 and 2^32 in turn.
 * @param {string} name
 */
function agedCounter(name) {
  const turn = instances.get(name) ?? firstTurn;
  instances.set(name, turn + 1);
  const bits = 31 + (turn % 2);
  const last = 2 ** bits - 1;
  return {
    value: last - DISTANCE,
    /** @param {number} next a counter of 32 bits wraps after `last` */
    set(next) {
      if (this.value === last) crossed.add(`${name} 2^${bits}`);
      this.value = next;
    },
  };
}

/** @returns {{ liveBytes: number, crossed: string[] }} */
function report() {
  // The second collection takes what the finalizers of the first have released.
  collect();
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return { liveBytes: heapUsed + external, crossed: [...crossed] };
}

/**
 * Makes a node write a report beside its configuration at each SIGUSR2.
 * @param {string} configFile
 */
function serveReports(configFile) {
  firstTurn = require(configFile).nodeId;
  process.on('SIGUSR2', () => {
    writeFileSync(`${configFile}.draft`, JSON.stringify(report()));
    renameSync(`${configFile}.draft`, `${configFile}.report`);
  });
}

Object.assign(globalThis, { agedCounter });
module.exports = { report, serveReports };
