import { useState } from "react";
import { Loading } from "../../../../console/web/ui/parts";
import type { Chapter } from "../../../chapters/chapter";
import { line } from "../../../chapters/line";
import { early, sleep } from "../../../chapters/machines";
import { useTopic } from "../topic";
import { Files } from "./files";
import { Scene } from "./scene";
import { Stops } from "./stops";

const TOPIC = "story";

interface SceneStep {
  readonly heading: string;
  readonly text: string;
  readonly chapter: Chapter;
}

/**
 * Chapters that the lesson plays after its first two steps. Each has a hint about what to watch
 * for.
 */
const SCENES: readonly SceneStep[] = [
  {
    heading: "The high watermark",
    text: "Consumers read up to the high watermark. Messages beyond it can still be lost.",
    chapter: line,
  },
  {
    heading: "Each leader has an epoch.",
    text: "A returning broker compares epochs, and truncates what only it has.",
    chapter: early,
  },
  {
    heading: "The leader was only paused.",
    text: "It resumes, and believes that it is still the leader. Its epoch is outdated.",
    chapter: sleep,
  },
];

/**
 * Renders the lesson that shows each broker's internal state as messages are sent and brokers fail.
 */
export function Page() {
  const store = useTopic(TOPIC);
  const [at, setAt] = useState(0);
  if (store.base === null) return <Loading what="the cluster" />;
  const next = (): void => setAt(at + 1);
  const scene = SCENES[at - 2];
  const { heading, text } = scene ?? FIRST_STEPS[at] ?? LAST_STEP;
  return (
    <>
      <div className="told" role="status">
        <h1>{heading}</h1>
        <p className="lede">{text}</p>
      </div>
      {at === 0 ? <Stops store={store} onNext={next} /> : null}
      {at === 1 ? <Files store={store} onNext={next} /> : null}
      {scene === undefined ? null : (
        <Scene key={scene.chapter.id} chapter={scene.chapter} onNext={next} isLast={at === SCENES.length + 1} />
      )}
    </>
  );
}

const FIRST_STEPS = [
  { heading: "Twelve stops.", text: "Follow one message to its consumer. The times are drawn to scale." },
  { heading: "Three files, the same bytes.", text: "Your message is on three disks. Compare the files." },
] as const;

const LAST_STEP = {
  heading: "You saw it from the inside: it was replicated before it was acknowledged.",
  text: "Each broker knew its own log, the high watermark and the leader epoch. That was enough.",
} as const;
