import { createInterface } from 'node:readline';

/**
 * Serves a `Remote` until standard input ends. Each line has a method's name and arguments, and
 * gets the result as its answer. Any failure ends the process.
 */
export async function serveMethods(loads: object): Promise<never> {
  for await (const line of createInterface(process.stdin)) {
    const [method, ...args]: [string?, ...unknown[]] = JSON.parse(line);
    const result = method && (await Reflect.apply(Reflect.get(loads, method), loads, args));
    console.log(JSON.stringify(result ?? null));
  }
  process.exit();
}
