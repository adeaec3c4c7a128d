import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { now } from './live.ts';
import type { LineValues } from './trend-lines.ts';

const HEIGHT = 150;
const MINUTE = 60_000;
/** A chart grows from this length to an hour. */
const SHOWN_MILLISECONDS_MIN = 3 * MINUTE;
const TICKS = [1, 2, 5, 10, 15, 20, 30, 60].map((minutes) => minutes * MINUTE);
const AXIS = { stroke: '#7d8594', grid: { stroke: '#7d859426', width: 1 }, ticks: { show: false } };

const compact = new Intl.NumberFormat('en', { notation: 'compact' });

/** A value between two gaps has no line, so it gets a dot. */
function lonePoints({ data }: uPlot, series: number): number[] {
  const values = [...(data[series] ?? [])];
  const isKnown = (at: number): boolean => typeof values[at] === 'number';
  return [...values.keys()].filter((at) => isKnown(at) && !isKnown(at - 1) && !isKnown(at + 1));
}

interface ChartProps {
  /** Milliseconds since 1970. */
  readonly times: number[];
  readonly lines: readonly (LineValues & { readonly label: string; readonly colour: string })[];
}

/** Lines over time, up to now. */
export function Chart({ times, lines }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  useEffect(() => {
    const element = box.current as HTMLDivElement;
    const options: uPlot.Options = {
      width: element.clientWidth,
      height: HEIGHT,
      ms: 1,
      cursor: { show: false },
      legend: { show: false },
      padding: [16, 18, 0, 0],
      scales: {
        x: { range: ({ data }) => [Math.min(data[0]?.[0] ?? now(), now() - SHOWN_MILLISECONDS_MIN), now()] },
        y: { range: (_plot, _min, max) => [0, Math.max(3, max * 1.1)] },
      },
      axes: [
        { ...AXIS, size: 28, space: 55, incrs: TICKS, values: '{HH}:{mm}' },
        { ...AXIS, size: 42, values: (_plot, values) => values.map(compact.format) },
      ],
      series: [
        {},
        ...lines.flatMap(({ colour: stroke }) => [
          {
            stroke,
            width: 2,
            dash: [4, 4],
            points: { show: false, filter: lonePoints, size: 5, fill: stroke },
          },
          { stroke, width: 2, points: { show: false } },
        ]),
      ],
    };
    const chart = new uPlot(options, [], element);
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    plot.current = chart;
    return () => {
      observer.disconnect();
      chart.destroy();
    };
  }, []);
  useEffect(() => plot.current?.setData([times, ...lines.flatMap(({ atLeast, exact }) => [atLeast, exact])]));
  const peaks = lines.map(({ atLeast, label }) => {
    const known = atLeast.filter((value) => value !== null);
    return `${label}: ${known.length === 0 ? 'unknown' : `peak ${compact.format(Math.max(...known))}`}`;
  });
  return (
    <div>
      <p class="legend muted">
        {lines.map(({ colour, label }) => (
          <span style={{ borderColor: colour }}>{label}</span>
        ))}
      </p>
      <div ref={box} class="chart" role="img" aria-label={peaks.join(', ')} />
    </div>
  );
}
