import { backend } from "../../../console/web/ui/backend";
import { RELEASE } from "../../../runtime/release";
import { RELEASE_FOLDER } from "./place";

/** Starts the worker with the simulated brokers. Its name chooses its job. */
export function startWorker(name: string, onFailure: (problem: string) => void): Worker {
  const folder = backend.isInPage ? RELEASE_FOLDER : new URL(`/tab/releases/${RELEASE}/`, location.href);
  const worker = new Worker(new URL("tab-worker.js", folder), { type: "module", name });
  worker.onerror = ({ message }) =>
    onFailure(`The brokers could not be started. ${message || "Their file could not be loaded."}`);
  return worker;
}
