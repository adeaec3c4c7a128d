import type { GetTrendResponse } from '@seriatim/protocol';
import { span } from '@seriatim/protocol/words';
import { call } from './api.ts';
import { Chart } from './chart.tsx';
import { Loaded } from './parts.tsx';
import { lineOf, timesOf } from './trend-lines.ts';
import { useAnswer } from './use-answer.ts';

const REFRESH_MILLISECONDS = 5_000;
/** These can be read on a light and on a dark background. */
const [BLUE, PURPLE, RED] = ['#4f7fe8', '#b56bd9', '#e0564c'];

/** Charts of the last hour. With empty names, they show the sum of all subscriptions. */
export function Trend({ topic, name }: { topic: string; name: string }) {
  const answer = useAnswer(
    (signal) => call('GetTrend', { topic, name }, signal),
    [topic, name],
    REFRESH_MILLISECONDS,
  );
  return <Loaded answer={answer}>{(trend) => <Charts trend={trend} />}</Loaded>;
}

function Charts({ trend }: { trend: GetTrendResponse }) {
  const times = timesOf(trend);
  const seconds = trend.intervalMs / 1_000;
  const unsettled = lineOf(trend, (point) => point.unsettled);
  const stored = lineOf(trend, (point) => point.stored / seconds);
  const settled = lineOf(trend, (point) => point.settled / seconds);
  const failures = lineOf(trend, (point) => (60 * point.failures) / seconds);
  return (
    <>
      <div class="charts">
        <Chart times={times} lines={[{ label: 'Unsettled messages', colour: BLUE, ...unsettled }]} />
        <Chart
          times={times}
          lines={[
            { label: 'New per second', colour: BLUE, ...stored },
            { label: 'Settled per second', colour: PURPLE, ...settled },
          ]}
        />
        <Chart times={times} lines={[{ label: 'Failures per minute', colour: RED, ...failures }]} />
      </div>
      <p class="muted">
        The nodes take a sample every {span(trend.intervalMs)}, and keep it for an hour.
        {times.length === 0 && ' They have none yet.'}
        {unsettled.exact.includes(null) &&
          ' A dashed line means "at least". Where a chart has no line, the figure is unknown.'}
      </p>
    </>
  );
}
