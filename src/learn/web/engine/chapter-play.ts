import type { StoryBase } from "../../../console/event";
import { ask, command } from "../../../console/web/ui/api";
import { backend } from "../../../console/web/ui/backend";
import {
  assignRoles,
  type Chapter,
  ChapterRun,
  lessonTopicName,
  type Move,
  movesUpTo,
  needsScratch,
  type WhatIf,
} from "../../chapters/chapter";
import { findChapter } from "../../chapters/chapters";
import { makeMove } from "../../chapters/moves";
import type { Answer } from "../../chapters/step";
import type { StoryStore } from "./store";
import { beginLesson } from "./visit";

/**
 * Recreates a chapter's topic and shows it. The chapter runs on the scratch cluster if the main
 * cluster's data is persistent, or if `isAside` or `needsScratch` holds and one can be started.
 * With `needsStore`, it gets a new scratch cluster. Returns null if the page is read-only, or the learner has left.
 */
export async function openChapter(store: StoryStore, chapter: Chapter, isAside = false): Promise<ChapterRun | null> {
  const topic = lessonTopicName(chapter.id);
  const { lesson, chaptersLeft } = store;
  const hasLeft = (): boolean => store.chaptersLeft !== chaptersLeft;
  const here = await ask<StoryBase>(`/api/story?topic=${topic}&partition=0`);
  if (here.readOnly) {
    // On a read-only page, another user plays the chapter, so this page only shows the topic.
    await store.open({ topic, partition: 0, isScratch: false });
    return null;
  }
  // Simulated brokers are their own scratch cluster.
  const hasSecondCluster = here.scratch !== null && here.scratch !== "here";
  const { needsStore = false, needsQuorum = false } = chapter;
  const needsThreeVoters = needsQuorum && here.brokers.length !== 3;
  const isScratch =
    needsStore || !here.ephemeral || (hasSecondCluster && (isAside || needsScratch(chapter) || needsThreeVoters));
  // A cluster with a store ends with its lesson, even if the learner leaves while it starts.
  if (needsStore && lesson !== null) lesson.usesScratch = true;
  if (needsStore) await command("/api/scratch/store", { lesson: lesson?.id });
  else if (isScratch) await command("/api/scratch", { on: true });
  if (isScratch && lesson !== null) lesson.usesScratch = true;
  const prefix = isScratch ? "/scratch" : "";
  const { processes } = isScratch ? await ask<StoryBase>(`${prefix}/api/story?topic=${topic}&partition=0`) : here;
  // Brokers may still be down from an unfinished chapter.
  if (processes.some(({ state }) => state !== "running"))
    await command(`${prefix}/api/fault`, { verb: "heal", broker: null });
  else if (store.place.isScratch === isScratch)
    for (const broker of cutOffBy(store.chapter)) await command(`${prefix}/api/fault`, { verb: "heal", broker });
  const { copies, configs = {} } = chapter;
  if (hasLeft()) return null;
  // The previous run stays as it ended, instead of showing that its topic is deleted.
  store.close();
  await command(`${prefix}/api/chapter`, { topic, copies, configs, ...(lesson === null ? {} : { lesson: lesson.id }) });
  if (hasLeft()) return null;
  await store.open({ topic, partition: 0, isScratch });
  await store.waitUntilLive();
  if (hasLeft()) return null;
  if (store.problem !== null) throw store.problem;
  if (store.base === null) return null;
  const run = new ChapterRun(chapter, assignRoles(store.base));
  store.setChapter(run);
  return run;
}

/** Returns the brokers that an unfinished run may have left cut off. */
function cutOffBy(run: ChapterRun | null): number[] {
  if (run === null || run.step === null) return [];
  const actions = run.history.flatMap(({ move }) => move.do);
  return actions.flatMap((action) => (action.do === "cut" && action.role !== "all" ? run.cast[action.role] : []));
}

/** Opens a chapter as a new lesson. Returns a function that ends the lesson. */
export function enterChapter(store: StoryStore, chapter: Chapter, onError: (error: unknown) => void): () => void {
  const endLesson = beginLesson(store);
  let hasLeft = false;
  openChapter(store, chapter).catch((error) => {
    if (!hasLeft) onError(error);
  });
  return () => {
    hasLeft = true;
    store.chaptersLeft++;
    endLesson();
  };
}

/** Plays a move in the current chapter. Throws the first unexpected error. */
export async function playMove(store: StoryStore, move: Move): Promise<void> {
  const { chapter: run, lesson } = store;
  if (run === null || run.move !== null) return;
  if (store.cursor !== null) store.scrub(null);
  run.isPlayedHere = true;
  const made = makeMove(run, move, {
    isSimulated: backend.isInPage,
    // If the learner leaves during a move, the move's remaining actions must not disrupt the next
    // lesson.
    command: async (path, body) =>
      store.lesson === lesson && store.chapter === run ? store.command(path, body) : null,
    waitUntil: (holds) => store.waitUntil(holds),
    nameRun: () => backend.nameRun(),
    messageAt: (offset) => store.play.messages.findLast((each) => each.offset === offset) ?? null,
  });
  store.setChapter(run);
  const problem = await made;
  if (problem !== null && store.chapter === run) throw problem;
}

/** Plays several moves in order. Stops if the learner leaves the chapter. */
async function playMoves(store: StoryStore, run: ChapterRun, moves: readonly Move[]): Promise<void> {
  for (const move of moves) {
    let failure: unknown = null;
    playMove(store, move).catch((problem) => {
      failure = problem;
      store.setChapter(store.chapter);
    });
    await store.waitUntil(() => run.move === null || failure !== null || store.chapter !== run);
    if (failure !== null) throw failure;
    if (store.chapter !== run || run.isAborted) return;
  }
}

/** Demonstrates a wrong answer by playing another chapter, in which the answer would be right. */
export async function demonstrateAnswer(store: StoryStore, answer: Answer, home: ChapterRun): Promise<void> {
  const [id, move = null] = (answer.see ?? "").split("/");
  const chapter = findChapter(id);
  if (chapter === null) return;
  const shownRun = store.chapter ?? home;
  shownRun.progressLabel = answer.reply;
  store.setChapter(shownRun);
  try {
    const run = await openChapter(store, chapter, true);
    if (run === null) return;
    run.whatIf = { answer, home };
    store.setChapter(run);
    await playMoves(store, run, movesUpTo(chapter, move));
    run.isOver = true;
    if (store.chapter === run) store.setChapter(run);
  } finally {
    shownRun.progressLabel = "";
  }
}

/** Returns from a demonstration to the chapter in which the learner gave the answer. */
export function returnToChapter(store: StoryStore, { answer, home }: WhatIf): Promise<void> {
  home.settledGuess = answer;
  return resumeChapter(store, home, `Back to “${home.chapter.title}” …`);
}

/** Gives up the move in progress, and sets its step up again. Half a move cannot simply be made twice. */
export function repeatStep(store: StoryStore, run: ChapterRun): Promise<void> {
  return resumeChapter(store, run, "Setting this step up again …");
}

/** Restarts a chapter, and repeats the moves that `earlier` has completed. The page shows `label` meanwhile. */
async function resumeChapter(store: StoryStore, earlier: ChapterRun, label: string): Promise<void> {
  const { chapter, guess, settledGuess } = earlier;
  const moves = [...earlier.completedMoves];
  let shown = store.chapter ?? earlier;
  shown.isAborted = true;
  shown.progressLabel = label;
  store.setChapter(shown);
  try {
    const run = await openChapter(store, chapter);
    if (run === null) return;
    shown = run;
    run.progressLabel = label;
    await playMoves(store, run, moves);
    run.guess = guess;
    run.settledGuess = settledGuess;
  } finally {
    shown.progressLabel = "";
    store.setChapter(store.chapter);
  }
}
