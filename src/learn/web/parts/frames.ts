import { useEffect, useState } from "react";
import { useMedia } from "../../../console/web/ui/media";

/** Interval at which a clock is redrawn if it shows seconds or motion is reduced, in ms. */
const CALM_INTERVAL_MS = 500;

/** Re-renders the component regularly while the clock is running. */
export function useFrames(isRunning: boolean, showsSeconds = false): void {
  const [, setFrame] = useState(0);
  const isCalm = useMedia("(prefers-reduced-motion: reduce)") || showsSeconds;
  useEffect(() => {
    if (!isRunning) return;
    const redraw = (): void => setFrame((old) => old + 1);
    if (isCalm) {
      const timer = setInterval(redraw, CALM_INTERVAL_MS);
      return () => clearInterval(timer);
    }
    let frame = requestAnimationFrame(function next() {
      redraw();
      frame = requestAnimationFrame(next);
    });
    return () => cancelAnimationFrame(frame);
  }, [isRunning, isCalm]);
}
