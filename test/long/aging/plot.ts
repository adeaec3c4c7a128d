import { FIGURES, type Figure, type Sample } from './figures.ts';

const LINES = Object.entries({
  'node 1': '#0072b2',
  'node 2': '#009e73',
  'node 3': '#cc79a7',
  client: '#d55e00',
});
/** Pixels of a chart, and of its cell with the labels. */
const CHART = { width: 380, height: 120 };
const CELL = { width: 470, height: 180 };

/** An SVG picture with one chart for each figure, over `minutes`. */
export function plot(title: string, samples: readonly Sample[], minutes: number): string {
  const figures = Object.keys(FIGURES) as Figure[];
  const height = 50 + Math.ceil(figures.length / 2) * CELL.height;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${2 * CELL.width}" height="${height}" font-family="sans-serif" font-size="12">`,
    '<rect width="100%" height="100%" fill="white"/>',
    `<text x="60" y="22" font-weight="bold">${title}</text>`,
    ...LINES.map(([name, colour], at) => `<text x="${680 + 60 * at}" y="22" fill="${colour}">${name}</text>`),
    ...figures.flatMap((figure, at) => [
      `<g transform="translate(${60 + (at % 2) * CELL.width} ${60 + Math.floor(at / 2) * CELL.height})">`,
      ...chart(figure, samples, minutes),
      '</g>',
    ]),
    '</svg>\n',
  ].join('\n');
}

function chart(figure: Figure, samples: readonly Sample[], minutes: number): string[] {
  const { width, height } = CHART;
  const rows = samples.map(({ minute, nodes, client }) => ({
    minute,
    values: [...nodes, client].map((usage) => usage[figure]),
  }));
  const highest = Math.max(10, ...rows.flatMap(({ values }) => values.map((value) => value ?? 0)));
  const unit = 10 ** Math.floor(Math.log10(highest));
  const top = Math.ceil(highest / unit) * unit;
  const pointsOf = (line: number): string[] =>
    rows.flatMap(({ minute, values: { [line]: value } }) =>
      value === undefined
        ? []
        : `${Math.round((width * minute) / minutes)},${(height * (1 - value / top)).toFixed(1)}`,
    );
  return [
    `<text y="-8">${FIGURES[figure]}</text>`,
    ...[0, 0.5, 1].flatMap((part) => [
      `<path d="M0 ${height * part}h${width}M${width * part} 0v${height}" stroke="#ddd"/>`,
      `<text x="-6" y="${height * (1 - part) + 4}" text-anchor="end">${top * part}</text>`,
      `<text x="${width * part}" y="${height + 16}" text-anchor="middle">${minutes * part} min</text>`,
    ]),
    ...LINES.map(
      ([, colour], line) => `<polyline fill="none" stroke="${colour}" points="${pointsOf(line).join(' ')}"/>`,
    ),
  ];
}
