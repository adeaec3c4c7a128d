import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';

const HEIGHT = 170;
const SECONDS_MIN = 60;
/** These can be read on a light and on a dark background. */
const COLOURS = ['#4f7fe8', '#1f9d68'];
const AXIS = { stroke: '#7d8594', grid: { stroke: '#7d859426', width: 1 }, ticks: { show: false } };

const compact = new Intl.NumberFormat('en', { notation: 'compact' });

interface ChartProps {
  /** Seconds since 1970. */
  readonly times: number[];
  /** A line has a gap where its value is null, which means unknown. */
  readonly lines: Readonly<Record<string, (number | null)[]>>;
}

/** Lines over time. */
export function Chart({ times, lines }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  useEffect(() => {
    const element = box.current as HTMLDivElement;
    const options: uPlot.Options = {
      width: element.clientWidth,
      height: HEIGHT,
      cursor: { show: false },
      legend: { live: false, markers: { fill: (_plot, at) => COLOURS[at - 1] ?? '' } },
      padding: [10, 26, 0, 0],
      scales: {
        x: { range: (_plot, min, max) => [Math.min(min, max - SECONDS_MIN), max] },
        y: { range: (_plot, _min, max) => [0, Math.max(10, max * 1.1)] },
      },
      axes: [
        { ...AXIS, size: 28, space: 80, values: '{HH}:{mm}:{ss}' },
        { ...AXIS, values: (_plot, values) => values.map(compact.format) },
      ],
      series: [
        {},
        ...Object.keys(lines).map((label, at) => ({
          label,
          stroke: COLOURS[at] ?? '',
          width: 2,
          points: { show: false },
        })),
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
  useEffect(() => plot.current?.setData([times, ...Object.values(lines)]));
  return <div ref={box} class="chart" />;
}
