import { backend } from "../../../../console/web/ui/backend";
import type { StoryStore } from "../../engine/store";
import { buildAccount } from "../topic";

const VALUE = "0123456789".repeat(10);
const WORK_SENDS = 10;
const ACK_SENDS = 10;
const SLOW_SENDS = 3;

/** Sends a message to the store's topic using the console's own producer. */
async function sendTo(store: StoryStore, acks: -1 | 1): Promise<void> {
  const { topic } = store;
  await store.command("/api/run", { run: backend.nameRun(), topic, partition: 0, value: VALUE, key: null, acks });
}

/** Sends the same messages to topics with one, two and three replicas. */
export async function sendToEach(stores: readonly StoryStore[]): Promise<void> {
  for (let n = 0; n < WORK_SENDS; n++) for (const store of stores) await sendTo(store, -1);
}

/**
 * Sends messages, alternating between acks=1 and acks=all so that other load on the machine affects
 * both settings equally.
 */
export async function sendAlternately(store: StoryStore, count = ACK_SENDS): Promise<void> {
  for (let n = 0; n < count; n++) for (const acks of [1, -1] as const) await sendTo(store, acks);
}

export async function sendWithSlowFollower(store: StoryStore): Promise<void> {
  const { leader, replicaBrokers } = store.story ?? { leader: -1, replicaBrokers: [] };
  const broker = replicaBrokers.find(({ id }) => id !== leader)?.id ?? -1;
  await store.command("/api/fault", { verb: "slow-disk", broker });
  try {
    await sendAlternately(store, SLOW_SENDS);
  } finally {
    await store.command("/api/fault", { verb: "heal", broker });
  }
}

/**
 * Kills the leader and then pauses its successor. Each broker is restored as soon as another broker
 * has become leader.
 */
export async function killAndPauseLeaders(store: StoryStore): Promise<void> {
  for (const verb of ["kill", "pause"]) {
    const { leader, elections } = buildAccount(store);
    const before = elections.length;
    await store.command("/api/fault", { verb, broker: leader });
    await store.waitUntil(() => buildAccount(store).elections.length > before);
    await store.command("/api/fault", { verb: "heal", broker: leader });
    await store.waitUntil(() => store.story?.isr.length === 3);
  }
}
