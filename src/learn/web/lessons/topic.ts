import { useEffect, useMemo, useSyncExternalStore } from "react";
import { Account } from "../../lessons/account";
import { StoryStore } from "../engine/store";
import { beginLesson, reserveTopic, startBrokers } from "../engine/visit";

/** Returns a store that shows all events immediately, without slow motion. */
export function useStoryStore(): StoryStore {
  const store = useMemo(() => {
    const made = new StoryStore();
    made.isSlowMotionOn = false;
    return made;
  }, []);
  useSyncExternalStore(store.subscribe, store.getVersion);
  return store;
}

/**
 * Starts any brokers that are down, and returns a store that shows a lesson's topic. The topic is
 * deleted when the learner leaves, unless it existed before the lesson. The lesson must not use the
 * topic until the store's `base` has loaded.
 */
export function useTopic(topic: string): StoryStore {
  const store = useStoryStore();
  useEffect(() => {
    const endLesson = beginLesson(store);
    let hasLeft = false;
    // After a reload, the server responds only once it has deleted the previous visit's topic.
    void reserveTopic(store, topic).then(async () => {
      if (hasLeft) return;
      await store.open({ topic, partition: 0, isScratch: false });
      await startBrokers(store);
    });
    return () => {
      hasLeft = true;
      store.close();
      endLesson();
    };
  }, [store, topic]);
  return store;
}

/** Returns an `Account` of what producers and consumers have done since event number `after`. */
export function buildAccount({ topic, base, events }: StoryStore, after = 0): Account {
  const account = new Account(topic, base);
  let isBegun = after === 0;
  for (const event of events) {
    if (!isBegun && event.seq > after) {
      account.clearPrograms();
      isBegun = true;
    }
    account.apply(event);
  }
  if (!isBegun) account.clearPrograms();
  return account;
}
