import type { Overview } from '@seriatim/protocol';
import type { ComponentChildren } from 'preact';
import { hasLeader } from './coverage.ts';
import { Facts } from './parts.tsx';

interface SettingsProps {
  readonly overview: Overview;
  readonly of: 'topic' | 'subscription';
  readonly facts: Readonly<Record<string, ComponentChildren>>;
}

export const SettingsCard = ({ overview, of, facts }: SettingsProps) => (
  <section class="card settings" aria-label="Settings">
    <Facts facts={facts} />
    {hasLeader(overview) ? (
      <p class="muted">
        The command <code>npx seriatim {of} alter</code> changes settings.
      </p>
    ) : (
      <p class="unknown">The cluster has no leader, so these settings might be out of date.</p>
    )}
  </section>
);
