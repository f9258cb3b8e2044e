import { ATTEMPT_HEADER } from "../../attempts";
import type { Backend } from "../../backend";
import type { ConsoleEvent, Hello } from "../../event";
import { CLUSTER_PATH } from "./chosen-cluster";
import { addressWithKey, keyHeader } from "./page-keys";

/** The backend that fetches data from the console's server, which also served this page. */
const server: Backend = {
  isInPage: false,
  moments: null,

  ask: (path) => fetch(CLUSTER_PATH + path, { headers: keyHeader() }),

  command: (path, body, attempt) =>
    fetch(CLUSTER_PATH + path, {
      method: "POST",
      headers: {
        "Content-Type": "application/json",
        ...keyHeader(),
        ...(attempt && { [ATTEMPT_HEADER]: `${attempt.id};${attempt.ageMs}` }),
      },
      body: JSON.stringify(body),
    }),

  watch(path, { onHello, onEvent, onLost }) {
    const stream = new EventSource(addressWithKey(path));
    stream.addEventListener("hello", (message) => onHello(JSON.parse(message.data as string) as Hello));
    stream.onmessage = (message) => onEvent(JSON.parse(message.data as string) as ConsoleEvent, false);
    // The browser does not reconnect if the server has rejected the stream.
    stream.onerror = () => onLost(stream.readyState === EventSource.CLOSED);
    return () => stream.close();
  },

  now: () => performance.timeOrigin + performance.now(),

  // The name is random, because several pages may use the same cluster.
  nameRun: () => Math.random().toString(36).slice(2, 10),

  linkToRun: null,
};

export let backend: Backend = server;

/**
 * Makes `other` the data source instead of the console's server. Call this before the pages are
 * rendered.
 */
export function replaceBackend(other: Backend): void {
  backend = other;
}
