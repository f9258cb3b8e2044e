import { useCallback, useEffect, useRef, useState } from "react";
import { MAX_ACTIONS, MAX_TICKS, type Move, type Run, TICK_MS } from "../../flow/run";
import { FLOW_WORKER, type FlowRequest, type FlowResponse, type FlowView } from "../../flow/view";
import { startWorker } from "../engine/start-worker";

/** Most ticks that one request catches up on, so that a slow machine slows the run down. */
const MAX_CATCH_UP_TICKS = 5;

export interface RunControls {
  /** Null until the first cluster has started. It belongs to the previous run while `isStarting`. */
  readonly view: FlowView | null;
  readonly isStarting: boolean;
  /** Reason why the run cannot continue; "" if it can. */
  readonly problem: string;
  play(move: Move): void;
}

/** Plays a run in a worker, and lets its time pass while the page is visible and not paused. */
export function useRun(run: Run, isPaused: boolean, speed: number): RunControls {
  const [shown, setShown] = useState<{ view: FlowView; run: Run } | null>(null);
  const [failure, setFailure] = useState("");
  const worker = useRef<Worker | null>(null);
  /** The run that each unanswered request belongs to. */
  const pending = useRef<Run[]>([]);
  const send = useCallback(
    (request: FlowRequest): void => {
      pending.current.push(run);
      worker.current?.postMessage(request);
    },
    [run],
  );
  useEffect(() => {
    const started = startWorker(FLOW_WORKER, setFailure);
    worker.current = started;
    started.onmessage = ({ data }: MessageEvent<FlowResponse>) => {
      const answered = pending.current.shift();
      setFailure("error" in data ? data.error : "");
      if (!("error" in data) && answered !== undefined) setShown({ view: data, run: answered });
    };
    return () => started.terminate();
  }, []);
  useEffect(() => send({ open: run }), [send, run]);

  const view = shown?.view ?? null;
  const isOver = view !== null && (view.run.tick >= MAX_TICKS || view.run.actions.length >= MAX_ACTIONS);
  const problem = isOver ? `A run ends after 30 minutes or ${MAX_ACTIONS} actions. Start over.` : failure;
  const isStarting = shown?.run !== run;
  const isRunning = !isPaused && !isStarting && problem === "";
  useEffect(() => {
    if (!isRunning) return;
    let playedMs = performance.now();
    let frame = requestAnimationFrame(function onFrame(nowMs) {
      frame = requestAnimationFrame(onFrame);
      const ticks = Math.floor(((nowMs - playedMs) * speed) / TICK_MS);
      if (ticks < 1 || pending.current.length > 0) return;
      playedMs += (ticks * TICK_MS) / speed;
      send({ ticks: Math.min(ticks, MAX_CATCH_UP_TICKS) });
    });
    return () => cancelAnimationFrame(frame);
  }, [isRunning, send, speed]);
  const play = (move: Move): void => {
    if (problem === "") send({ move });
  };
  return { view, isStarting, problem, play };
}
