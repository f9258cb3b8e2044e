import type { QueryClient } from "@tanstack/react-query";
import { useContext, useEffect, useState } from "react";
import { ChangeRequests, pause, type Send } from "../changes/change-requests";
import { isRepeatedInput } from "../changes/repeated-input";
import { QueryClientContext } from "./query-client";

interface ChangeState<Result> {
  readonly isPending: boolean;
  readonly error: unknown;
  /** Result of the last run; undefined unless it succeeded. */
  readonly data: Result | undefined;
}

export interface Change<Result, Input = void> extends ChangeState<Result> {
  /** Runs the change, unless it is running or the user's click or key merely repeats the previous one. */
  start(input: Input): void;
  /** Forgets the last result or error. If the change is still running, its error is shown outside the form. */
  reset(): void;
}

/** Functions that show the error of a change whose form is gone. */
export const lateFailureListeners = new Set<(error: unknown) => void>();

const IDLE = { isPending: false, error: null, data: undefined };
/** Longest time for which a dialog stays open while the page behind it is refreshed, in ms. */
const REFRESH_WAIT_MS = 1000;

/**
 * The one way in which a page changes something. `run` makes the change with `send`, which repeats a request until it
 * has the response; the server makes the change only once. Afterwards, everything that the page shows is loaded again,
 * and `onDone` is called if the change succeeded.
 */
export function useChange<Result, Input = void>(
  run: (send: Send, input: Input) => Promise<Result>,
  onDone?: (result: Result) => unknown,
): Change<Result, Input> {
  const shared = useContext(QueryClientContext);
  const [state, setState] = useState<ChangeState<Result>>(IDLE);
  // State would not do for these, because a second click can come before the next render.
  const [current] = useState(() => ({ isRunning: false, isLeft: false, requests: new ChangeRequests() }));
  useEffect(
    () => () => {
      current.isLeft = true;
    },
    [current],
  );
  const perform = async (input: Input): Promise<void> => {
    setState({ ...IDLE, isPending: true });
    try {
      const data = await current.requests.during((send) => run(send, input));
      const refreshed = refresh(shared.client);
      if (onDone !== undefined) {
        await Promise.race([refreshed, pause(REFRESH_WAIT_MS)]);
        await onDone(data);
      }
      setState({ ...IDLE, data });
    } catch (error) {
      // A part of the change may have been made.
      void refresh(shared.client);
      if (current.isLeft) for (const listener of lateFailureListeners) listener(error);
      setState(current.isLeft ? IDLE : { ...IDLE, error });
    } finally {
      current.isRunning = false;
    }
  };
  return {
    ...state,
    start(input) {
      if (current.isRunning || isRepeatedInput()) return;
      current.isRunning = true;
      current.isLeft = false;
      void perform(input);
    },
    reset() {
      current.isLeft = true;
      if (!current.isRunning) setState(IDLE);
    },
  };
}

/** Loads the page's data again, except for previews, which are never cached and must stay what the user agreed to. */
async function refresh(client: QueryClient | undefined): Promise<void> {
  await client?.invalidateQueries({ predicate: ({ gcTime }) => gcTime !== 0 });
}
