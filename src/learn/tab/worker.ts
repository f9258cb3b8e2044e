// The worker that hosts the simulated cluster. It runs a session using the browser's APIs.

import { RELEASE } from "../../runtime/release.js";
import type { FromWorker, ToWorker } from "./protocol.js";
import { TabSession } from "./session.js";

/** The parts of a worker's global scope that this file uses. */
interface WorkerScope {
  postMessage(message: FromWorker): void;
  onmessage: ((event: { readonly data: ToWorker }) => void) | null;
}

const scope = globalThis as unknown as WorkerScope;

// Use a message channel instead of a timer, because the minimum timer delay would add up over the
// hundreds of event loop iterations in a replay.
const { port1, port2 } = new MessageChannel() as unknown as {
  readonly port1: { onmessage: () => void };
  readonly port2: { postMessage(message: null): void };
};
const waiting: (() => void)[] = [];
port1.onmessage = () => waiting.shift()?.();

const session = new TabSession({
  release: RELEASE,
  post: (message) => scope.postMessage(message),
  now: () => performance.now(),
  turn: () =>
    new Promise((resolve) => {
      waiting.push(resolve);
      port2.postMessage(null);
    }),
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
});
scope.onmessage = ({ data }) => session.receive(data);
void session.run();
