import { useEffect, useRef, useState } from "react";
import type { StoryStore } from "../../engine/store";
import { buildAccount } from "../topic";
import { Program } from "./program";

/**
 * Creates a program for the topic that the page shows. The program is stopped when the page is
 * closed.
 */
export function useProgram(store: StoryStore): Program {
  const [, setVersion] = useState(0);
  const found = useRef<Program | null>(null);
  found.current ??= new Program(
    {
      get topic() {
        return store.topic;
      },
      bounds: () => ({ start: store.base?.view?.start ?? 0, end: buildAccount(store).end }),
    },
    () => setVersion((old) => old + 1),
  );
  useEffect(() => () => found.current?.close(), []);
  return found.current;
}
