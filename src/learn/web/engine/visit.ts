import { command } from "../../../console/web/ui/api";
import { backend } from "../../../console/web/ui/backend";
import { CLUSTER_PATH } from "../../../console/web/ui/chosen-cluster";
import type { StoryStore } from "./store";

/**
 * Begins a lesson, to which the server attributes this store's faults and chapter topics. Returns a
 * function that ends the lesson, which makes the server end those faults and delete those topics.
 * Closing or reloading the tab also ends the lesson. Does nothing with simulated brokers, because
 * the cleanup would become part of the run that a link replays.
 */
export function beginLesson(store: StoryStore): () => void {
  if (backend.isInPage) return () => undefined;
  const lesson = { id: backend.nameRun(), usesScratch: false };
  store.lesson = lesson;
  const end = (): void => {
    removeEventListener("pagehide", onHide);
    if (store.base?.readOnly === true) return;
    // Unlike other requests, a beacon is sent even if the tab closes.
    const body = new Blob([JSON.stringify({ lesson: lesson.id })], { type: "application/json" });
    for (const prefix of lesson.usesScratch ? ["", "/scratch"] : [""])
      navigator.sendBeacon(`${CLUSTER_PATH}${prefix}/api/lesson/end`, body);
  };
  const onHide = (): void => {
    end();
    // The Back button may restore this page from the browser's cache after the lesson has ended.
    addEventListener("pageshow", () => location.reload(), { once: true });
  };
  addEventListener("pagehide", onHide);
  return end;
}

/** Reserves a topic for the store's lesson, unless the user already has a topic with this name. */
export async function reserveTopic({ lesson }: StoryStore, topic: string): Promise<void> {
  if (lesson === null) return;
  // The server rejects the request if the console is read-only or the cluster's data is persistent.
  // The lesson still works, but its topic is not deleted.
  await command("/api/lesson/begin", { lesson: lesson.id, topics: [topic] }).catch(() => undefined);
}

/** Starts all brokers that are down, so that a lesson does not wait for them forever. */
export async function startBrokers({ base }: StoryStore): Promise<void> {
  if (base === null || base.readOnly || base.noFaults !== null) return;
  if (base.processes.some(({ state }) => state !== "running"))
    await command("/api/fault", { verb: "heal", broker: null });
}
