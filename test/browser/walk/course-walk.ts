import { pause } from "../../../src/admin/readiness.ts";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { readRecords } from "../../../src/embedded/records.ts";
import { needsScratch } from "../../../src/learn/chapters/chapter.ts";
import { CHAPTERS } from "../../../src/learn/chapters/chapters.ts";
import { WAYS } from "../../../src/learn/chapters/ways.ts";
import { recordBrokers } from "./broker-record.ts";
import { COURSE_SHOWN, ENDING, judgeCourse, STORY_TOPIC } from "./course-judge.ts";
import { INJECTED, judgePage, MARKUP } from "./page-judge.ts";
import type { Tab, TabOptions } from "./tab.ts";
import type { Press } from "./view.ts";
import { connectAdmin, explainFailure, openSite, requireNoComplaints } from "./walk.ts";
import { type Habits, Walker } from "./walker.ts";

const STEPS = 22;
/** Time after which the learner stops watching a move, and clicks on. No verdict depends on it. In ms. */
const PATIENCE_MS = 10_000;
/** The signs that a move is still under way. */
const WAITING = ".go.wait, .go[aria-disabled=true], main .loading, [data-feed=connecting]";
const MESSAGES = ["Dear reader", "Second thoughts", "1e3", 'say "hi"', "é😀", MARKUP, " ", "0"];

function anyPath(random: SeededRandom): string {
  const chapter = random.pick(CHAPTERS.filter((each) => !needsScratch(each)));
  const way = random.pick(WAYS.filter((each) => !("isTabOnly" in each)));
  return random.pick(["/", "/", "/", `/?chapter=${chapter.id}`, `/learn?way=${way.id}`]);
}

const HABITS: Habits = {
  mainWeight: 1,
  focusChance: 0.75,
  leaveChance: 0.04,
  troubleChance: 0.25,
  valueFor: ({ type }, _, random) =>
    random.pick(type === "number" || type === "range" ? ["0", "1", "2", "3"] : MESSAGES),
  similarPath: (_, random) => anyPath(random),
};

export const COURSE_TAB: TabOptions = {
  holdsTimers: false,
  patienceMs: PATIENCE_MS,
  allowedPaths: /^\/(learn)?$/,
  selectors: [...Object.values(COURSE_SHOWN), INJECTED, WAITING],
};

/** Walks through the course on a new cluster. Returns the number of steps after which the story's recap was checked. */
export async function walkCourse(tab: Tab, seed: number): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const random = new SeededRandom(seed);
  const { cluster, origin } = await openSite(stack);
  const record = recordBrokers(cluster);
  await tab.enter(stack, origin, random.chance(0.2) ? 390 : 1280);
  const walker = new Walker(tab, HABITS, random.next());
  const presses: Press[] = [];
  let recaps = 0;
  /** Whether the learner has given up waiting for the current move. */
  let isWaiting = false;
  const readMessages = async (): Promise<Map<number, string | null>> => {
    const admin = await connectAdmin(cluster);
    try {
      return new Map((await readRecords(admin, STORY_TOPIC, {})).map((each) => [each.offset, each.text()]));
    } finally {
      admin.close();
    }
  };
  const judged = async (act: () => Promise<void>): Promise<void> => {
    await act();
    const start = Date.now();
    while (!isWaiting && walker.view.texts[WAITING].length > 0 && Date.now() - start < PATIENCE_MS) {
      await pause(100);
      await walker.look();
    }
    isWaiting = walker.view.texts[WAITING].length > 0;
    const log = tab.takeLog();
    presses.push(...log.presses);
    await requireNoComplaints(walker, async () => {
      const { view } = walker;
      const messages = view.texts[ENDING].length > 0 ? await readMessages() : new Map();
      return [...judgeCourse(view.texts, { ...record, messages, presses }), ...judgePage(view, log)];
    });
    if (walker.view.texts[ENDING].length > 0) recaps++;
  };
  await explainFailure(`course:${seed}`, tab, walker, async () => {
    await judged(() => walker.open(anyPath(random)));
    for (let step = 0; step < STEPS; step++) await judged(() => walker.step());
    await judged(() => walker.show("/learn"));
  });
  return recaps;
}
