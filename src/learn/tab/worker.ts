// The worker that hosts the simulated cluster. Its name says whose that is: the console's, or a chapter's.

import { RELEASE } from "../../runtime/release.ts";
import { ELECTION_WORKER, type ElectionFrame, type ElectionKind } from "../flow/election.ts";
import { FLOW_WORKER, type FlowRequest, type FlowResponse } from "../flow/view.ts";
import { recordElection } from "./flow/election.ts";
import { createFlowResponder } from "./flow/responder.ts";
import type { FromWorker, ToWorker } from "./protocol.ts";
import { TabSession } from "./session.ts";

/** The parts of a worker's global scope that this file uses. */
interface WorkerScope<Request, Response> {
  postMessage(message: Response): void;
  onmessage: ((event: { readonly data: Request }) => void) | null;
}

// The casts are needed because this file is checked without the types of a browser.
const { name } = globalThis as { name?: string };
if (name === ELECTION_WORKER) {
  const scope = globalThis as unknown as WorkerScope<{ kind: ElectionKind; seed: number }, ElectionFrame[]>;
  scope.onmessage = ({ data }) => scope.postMessage(recordElection(data.kind, data.seed));
} else if (name === FLOW_WORKER) {
  const scope = globalThis as unknown as WorkerScope<FlowRequest, FlowResponse>;
  const respond = createFlowResponder();
  scope.onmessage = ({ data }) => scope.postMessage(respond(data));
} else runSession(globalThis as unknown as WorkerScope<ToWorker, FromWorker>);

function runSession(scope: WorkerScope<ToWorker, FromWorker>): void {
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
}
