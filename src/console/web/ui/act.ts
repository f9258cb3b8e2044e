import { useState } from "react";

/**
 * An action that the user can start, with its in-progress flag and any error. `act` starts the
 * action and never throws.
 */
export interface ActionState {
  readonly busy: boolean;
  readonly error: unknown;
  act(work: () => Promise<unknown>): Promise<void>;
}

export function useAction(): ActionState {
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>(null);
  const act = async (work: () => Promise<unknown>): Promise<void> => {
    setBusy(true);
    setError(null);
    try {
      await work();
    } catch (problem) {
      setError(problem);
    } finally {
      setBusy(false);
    }
  };
  return { busy, error, act };
}
