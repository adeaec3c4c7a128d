/** The alert rules and the dashboard in `cluster/` do what they say, and fit the nodes' metrics. */
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OrderedProducer } from '@seriatim/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { callHttp } from '../../../support/security-probe.ts';
import { repository } from '../../../support/source-files.ts';
import { TestSecurity } from '../../../support/test-security.ts';
import { findProgram } from '../../../support/tools.ts';

const read = (path: string): string => readFileSync(join(repository, path), 'utf8');
const all = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].flatMap((match) => match[1] ?? []);

const rules = read('cluster/prometheus/alerts.yml');
const alerts = rules
  .split('- alert: ')
  .slice(1)
  .map((text) => ({
    name: all(text, /^(\w+)/g)[0],
    severity: all(text, /severity: (\w+)/g)[0],
    runbook: all(text, /runbook_url: docs\/operating\/(\S+)/g)[0],
  }));
const monitoring = read('docs/operating/monitoring.md');

interface Dashboard {
  readonly panels: readonly { readonly targets: readonly { readonly expr: string }[] }[];
}
const dashboard = JSON.parse(read('cluster/grafana/seriatim.json')) as Dashboard;
const queries = dashboard.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));

/** Runs promtool and gives its complaints; empty when all is well. */
function complaints(...args: readonly string[]): string {
  const options = { cwd: join(repository, 'cluster', 'prometheus'), encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(findProgram('promtool'), args, options);
  return status === 0 ? '' : `exit code ${status}\n${stdout}${stderr}`;
}

describe('promtool', () => {
  it('finds the rules and the configuration of Prometheus valid', () => {
    expect(complaints('check', 'rules', 'alerts.yml')).toBe('');
    expect(complaints('check', 'config', 'prometheus.yml')).toBe('');
  });

  it('sees each alert fire when it must, and none on a healthy cluster', () => {
    expect(complaints('test', 'rules', 'firing.test.yml', 'healthy.test.yml')).toBe('');
  });

  it('sees no alert end because its figure is unknown', () => {
    expect(complaints('test', 'rules', 'unknown.test.yml')).toBe('');
  });

  it("finds the dashboard's queries valid", () => {
    const filled = queries.map((query) => query.replaceAll('$__rate_interval', '1m'));
    const asRules = filled.map((expr, at) => ({ record: `query:${at}`, expr }));
    const file = join(tmpdir(), `seriatim-dashboard-${process.pid}.yml`);
    // JSON is YAML.
    writeFileSync(file, JSON.stringify({ groups: [{ name: 'dashboard', rules: asRules }] }));
    const found = complaints('check', 'rules', file);
    rmSync(file);
    expect(found).toBe('');
  });
});

describe('each alert', () => {
  it('has a test in which it fires', () => {
    const fired = all(read('cluster/prometheus/firing.test.yml'), /- alertname: (\w+)\n/g);
    expect([...new Set(fired)]).toEqual(alerts.map(({ name }) => name));
  });

  it('is listed in docs/operating/monitoring.md, and links to a runbook that is there', () => {
    const rows = monitoring.matchAll(/^\| `(Seriatim\w+)` \| (\w+) \| .+ \| \[\d+\]\((.+)\) \|$/gm);
    const listed = [...rows].map(([, name, severity, runbook]) => ({ name, severity, runbook }));
    expect(listed).toEqual(alerts);
    const runbooks = ['nodes', 'disks', 'topics']
      .map((name) => `runbooks/${name}.md`)
      .flatMap((page) =>
        all(read(`docs/operating/${page}`), /^## (\d+\. .+)$/gm).map((title) => page + anchor(title)),
      );
    expect(alerts.filter(({ runbook = '' }) => !runbooks.includes(runbook))).toEqual([]);
  });
});

describe('the metrics of a node', () => {
  let cluster: ProcessCluster;
  let security: TestSecurity;
  let metrics = '';

  beforeAll(async () => {
    // Only a node with TLS reports on its certificate.
    security = await TestSecurity.create();
    cluster = await ProcessCluster.start({ nodes: 1, security });
    await cluster.admin.topics.create({ name: 'orders', partitions: 1, replicas: 1 });
    await cluster.cluster.admin.subscriptions.create({ topic: 'orders', name: 'billing' });
    const producer = new OrderedProducer({ cluster: cluster.cluster });
    await producer.sendSingleOrderedMessage('orders', 'customer-17', undefined, 'x');
    await producer.close();
    for await (const message of cluster.cluster.consumer({ topic: 'orders', subscription: 'billing' })) {
      await message.reject('a bad address');
      break;
    }
    metrics = (await callHttp(cluster.ports[0]?.http ?? 0, security.admin, '/metrics')).text;
  });
  afterAll(async () => {
    await cluster?.destroy();
    security?.destroy();
  });

  it('include all that the alerts and the dashboard name', () => {
    const given = new Set(all(metrics, /^(?:# TYPE )?(\w+)/gm));
    const used = all([rules, ...queries].join('\n'), /\b((?:seriatim|process)_\w+)/g);
    expect(used.length).toBeGreaterThan(20);
    expect(used.filter((name) => !given.has(name))).toEqual([]);
  });

  it('name no message group, not even a parked one', () => {
    expect(metrics).toContain('seriatim_parked_groups{topic="orders",subscription="billing"} 1');
    expect(metrics).not.toContain('customer-17');
  });
});

/** The link that GitHub gives a heading. */
function anchor(heading: string): string {
  const words = heading.toLowerCase().replace(/[^\w\- ]/g, '');
  return `#${words.replaceAll(' ', '-')}`;
}
