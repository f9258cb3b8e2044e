import { useEffect, useRef } from "react";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import type { Point } from "../../shapes";
import { clockTime, count } from "./parts";
import { styleColour, useTheme } from "./theme";

const CHART_PX = 170;
/** Minimum span of the time axis, in seconds. */
const MIN_SPAN = 60;

/** Draws values over time as a line, on a scale that starts at zero. */
export function TimeChart({ points, label }: { points: readonly Point[]; label: string }) {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const theme = useTheme();
  // biome-ignore lint/correctness/useExhaustiveDependencies: the canvas keeps the colours of the theme that it was created in
  useEffect(() => {
    const host = place.current;
    if (host === null) return;
    plot.current = new uPlot(chartOptions(Math.max(240, host.clientWidth)), [[], []], host);
    const observer = new ResizeObserver(() => plot.current?.setSize({ width: host.clientWidth, height: CHART_PX }));
    observer.observe(host);
    return () => {
      observer.disconnect();
      plot.current?.destroy();
    };
  }, [theme]);
  // biome-ignore lint/correctness/useExhaustiveDependencies: each theme has a new chart, which needs the data
  useEffect(() => {
    plot.current?.setData([points.map(([at]) => at / 1000), points.map(([, value]) => value)]);
  }, [points, theme]);
  return <div ref={place} className="chart" role="img" aria-label={label} />;
}

function chartOptions(width: number): uPlot.Options {
  const line = { stroke: styleColour("--line"), width: 1 };
  const accent = styleColour("--accent");
  const axis = { stroke: styleColour("--muted"), grid: line, ticks: line };
  return {
    width,
    height: CHART_PX,
    // The last time label is centred on the right edge.
    padding: [10, 30, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    axes: [
      {
        ...axis,
        size: 34,
        space: 70,
        incrs: [15, 30, 60, 120, 300],
        values: (_plot, seconds) => seconds.map((each) => clockTime(each * 1000)),
      },
      { ...axis, size: 64, values: (_plot, marks) => marks.map((each) => count(each)) },
    ],
    scales: {
      x: { range: ({ data: [times] }, min, max) => (times.length === 0 ? [min, max] : timeRange(times)) },
      y: { range: (_plot, _min, max) => [0, Math.max(5, max * 1.1)] },
    },
    series: [
      {},
      { stroke: accent, fill: `color-mix(in srgb, ${accent} 14%, transparent)`, width: 2, points: { show: false } },
    ],
  };
}

function timeRange(times: ArrayLike<number>): [number, number] {
  const last = times[times.length - 1];
  return [Math.min(times[0], last - MIN_SPAN), last];
}
