import { useEffect, useState } from "react";
import { lateFailureListeners } from "../ui/change";
import { ErrorNote } from "../ui/parts";

/** Shows why a change failed after the user had closed its dialog or left its page. */
export function LateFailure() {
  const [error, setError] = useState<unknown>(null);
  useEffect(() => {
    lateFailureListeners.add(setError);
    return () => void lateFailureListeners.delete(setError);
  }, []);
  return error === null ? null : (
    <section className="card form late-failure" aria-label="Your last change">
      <p>Your last change ended with an error after you had left its form:</p>
      <ErrorNote error={error} />
      <button type="button" onClick={() => setError(null)}>
        Dismiss
      </button>
    </section>
  );
}
