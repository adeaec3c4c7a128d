/**
 * A worker with steps that uses the SDK of any build. Variables: BUILD, and ENDPOINTS with commas.
 * `open N` sets a timer, and `close N` cancels it. The state shows each timer that is lost or
 * stale.
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const { BUILD = '', ENDPOINTS = '' } = process.env;
const { Cluster } = await import(pathToFileURL(join(BUILD, 'packages/client/dist/index.js')).href);
const cluster = new Cluster({ endpoints: ENDPOINTS.split(',') });

await cluster.consumer({ topic: 'timeouts', subscription: 's', steps: true }).run(({ value }, step) => {
  const state = step.state ? JSON.parse(step.state) : { opened: 0, expired: 0, stale: 0, open: [] };
  const [action, name] = `${value}`.split(' ');
  const isOpen = state.open.includes(name);
  if (action === 'open') {
    state.opened++;
    state.open.push(name);
    step.setTimer(name, { after: '1s', value: `expire ${name}` });
  } else {
    state.open = state.open.filter((one) => one !== name);
    if (action === 'close') step.cancelTimer(name);
    else if (isOpen) state.expired++;
    else state.stale++;
  }
  step.set(JSON.stringify(state));
});
