/** The frame around all screens. */
import type { Overview } from '@seriatim/protocol';
import { render } from 'preact';
import { token } from './api.ts';
import { Banner, isInBanner, StatusBadge } from './banner.tsx';
import { ClusterScreen } from './cluster-screen.tsx';
import { Dialog, question, toast } from './dialog.tsx';
import { GroupScreen } from './group-screen.tsx';
import { caller, failure, overview, refresh, signIn } from './live.ts';
import { OverviewScreen } from './overview-screen.tsx';
import { ParkedScreen } from './parked-screen.tsx';
import { onFields, sentence } from './parts.tsx';
import { href, route } from './route.ts';
import { SubscriptionScreen, SubscriptionsScreen } from './subscription-screens.tsx';
import { TopicScreen, TopicsScreen } from './topic-screens.tsx';

/** The label of each screen, by the first part of its address. */
const TABS: Readonly<Record<string, string>> = {
  '': 'Overview',
  parked: 'Failing',
  group: 'Group',
  subscriptions: 'Subscriptions',
  cluster: 'Cluster',
  topics: 'Topics',
};

function App() {
  const [shown, broken] = [overview.value, failure.value];
  const screen = route.value[0] === 'retrying' ? 'parked' : route.value[0];
  const current = Object.keys(TABS).find((tab) => tab === screen) ?? '';
  if (broken?.code === 'UNAUTHENTICATED') return <SignIn reason={token.value && broken.message} />;
  return (
    <>
      <header>
        <strong>Seriatim</strong>
        <nav>
          {Object.entries(TABS).map(([tab, label]) => (
            <a href={tab === '' ? '#/' : href(tab)} aria-current={tab === current && 'page'}>
              {label}
            </a>
          ))}
        </nav>
        <StatusBadge />
        {token.value && (
          <button type="button" onClick={() => signIn('')}>
            Sign out {caller.value.name}
          </button>
        )}
      </header>
      <main tabIndex={-1} class={broken ? 'stale' : ''}>
        <Banner />
        {shown && (
          <Screen
            key={route.value.join('/')}
            overview={{ ...shown, findings: shown.findings.filter((one) => !isInBanner(one)) }}
          />
        )}
      </main>
      {question.value && <Dialog {...question.value} />}
      <output>{toast.value || null}</output>
    </>
  );
}

function Screen(props: { overview: Overview }) {
  const [tab, topic = '', name = '', group = ''] = route.value;
  switch (tab) {
    case 'group':
      return <GroupScreen {...props} topic={topic} name={name} group={group} />;
    case 'subscriptions':
      return topic === '' ? (
        <SubscriptionsScreen {...props} />
      ) : (
        <SubscriptionScreen {...props} topic={topic} name={name} />
      );
    case 'cluster':
      return <ClusterScreen {...props} />;
    case 'topics':
      return topic === '' ? (
        <TopicsScreen {...props} />
      ) : (
        <TopicScreen {...props} topic={topic} group={name} />
      );
    case 'parked':
    case 'retrying':
      return <ParkedScreen {...props} />;
    default:
      return <OverviewScreen {...props} />;
  }
}

const SignIn = ({ reason }: { reason: string }) => (
  <main class="narrow">
    <form class="card" onSubmit={onFields((field) => signIn(field('token')))}>
      <h1>Seriatim</h1>
      <p>
        This cluster needs a token. The right <code>resolve</code> is enough to repair parked groups.
      </p>
      {reason && (
        <p class="notice bad" role="alert">
          {sentence(reason)}.
        </p>
      )}
      <label>
        Token
        <input name="token" type="password" required pattern="\s*[!-~]+\s*" />
      </label>
      <button type="submit" class="primary">
        Sign in
      </button>
    </form>
  </main>
);

document.addEventListener('visibilitychange', refresh);
addEventListener('hashchange', () => {
  document.querySelector('main')?.focus();
  scrollTo(0, 0);
});
refresh();
render(<App />, document.getElementById('app') as HTMLElement);
