import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ProcessCluster } from '../../../support/process-cluster.ts';
import { repository } from '../../../support/source-files.ts';
import { findProgram } from '../../../support/tools.ts';

const RULES = join(repository, 'cluster/prometheus/alerts.yml');
const USED = new Set(readFileSync(RULES, 'utf8').match(/\b(?:seriatim|process)_\w+/g));
/** These depend on what else the test's machine does. */
const OF_THE_MACHINE: Readonly<Record<string, string>> = {
  seriatim_free_bytes: '9e10',
  seriatim_fsync_duration_seconds_sum: '0',
  seriatim_stall_seconds_total: '0',
};

/** Collects the metrics of real nodes, and plays them to the alert rules in virtual time. */
export class Scrapes {
  readonly #nodes: ProcessCluster;
  /** The value of each series in each virtual minute. */
  readonly #minutes: ReadonlyMap<string, string>[] = [];

  constructor(nodes: ProcessCluster) {
    this.#nodes = nodes;
  }

  /** Scrapes all nodes. The values hold for so many virtual minutes. */
  async take(minutes = 1): Promise<void> {
    const values = new Map<string, string>();
    for (const node of this.#nodes.nodes) {
      const target = `job="seriatim",instance="${node.id}"`;
      values.set(`up{${target}}`, node.running ? '1' : '0');
      const page = node.running ? await (await this.#nodes.http(node, '/metrics')).text() : '';
      for (const [, name = '', labels = '', value = ''] of page.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
        if (USED.has(name)) values.set(`${name}{${target},${labels}}`, OF_THE_MACHINE[name] ?? value);
      }
    }
    for (let left = minutes; left > 0; left--) this.#minutes.push(values);
  }

  /** The alerts that have fired at any time, sorted, without the prefix of their names. */
  async alerts(): Promise<{ readonly name: string; readonly topic: string }[]> {
    const names = new Set(this.#minutes.flatMap((values) => [...values.keys()]));
    const input_series = [...names].map((series) => ({
      series,
      values: this.#minutes.map((values) => values.get(series) ?? 'stale').join(' '),
    }));
    // promtool prints a result only if it differs from the expected one.
    const expr = 'count by (alertname, topic) (max_over_time(ALERTS{alertstate="firing"}[1d]))';
    const promql_expr_test = [{ expr, eval_time: `${this.#minutes.length - 1}m`, exp_samples: [] }];
    const tests = [{ interval: '1m', input_series, promql_expr_test }];
    const group_eval_order = ['seriatim-sums', 'seriatim-alerts'];
    const file = join(this.#nodes.directory, 'scrapes.yml');
    writeFileSync(file, JSON.stringify({ rule_files: [RULES], group_eval_order, tests }));
    try {
      await promisify(execFile)(findProgram('promtool'), ['test', 'rules', file]);
      return [];
    } catch (error) {
      const { stdout, stderr } = error as { stdout: string; stderr: string };
      const text = `${stdout}${stderr}`.replaceAll('\\', '');
      const fired = [...text.matchAll(/alertname="Seriatim(\w+)"(?:, topic="(.*?)")?/g)];
      if (fired.length === 0) throw error;
      return fired.sort().map(([, name = '', topic = '']) => ({ name, topic }));
    }
  }
}
