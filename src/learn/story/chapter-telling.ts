import { type ChapterRun, type Move, type WhatIf, withBrokerIds } from "../chapters/chapter.ts";
import { nextOnPath } from "../chapters/path.ts";
import type { Play } from "./play.ts";
import {
  type AskedQuestion,
  ackHighlight,
  type Highlight,
  type PageAction,
  type PageTexts,
  withDefaultTexts,
} from "./telling.ts";

/** Returns the texts and buttons for a chapter, in the same format as for the page's own story. */
export function chapterTexts(run: ChapterRun, play: Play, isSimulated = false): PageTexts {
  const { chapter, cast, step, move, explanation, settledGuess, whatIf } = run;
  const say = (text: string): string => withBrokerIds(text, cast);
  const isBegun = explanation !== "";
  const heading = isBegun ? say(explanation) : chapter.title;
  if (run.unexpectedEvent !== "") {
    return withDefaultTexts({
      scene: "lost",
      heading: "That was not expected.",
      why: `${run.unexpectedEvent}. Please report this. “What just happened” has all details.`,
      next: LEAVE_BUTTON,
      alternatives: [{ do: "retry", label: "Start over" }],
    });
  }
  const isOverdue = move !== null && run.isOverdue && !run.isAborted;
  if (run.progressLabel !== "")
    return withDefaultTexts({
      heading: run.progressLabel,
      next: { do: "skip", label: "One moment …" },
      alternatives: isOverdue ? [REPEAT_BUTTON] : [],
    });
  if (move !== null && run.isAborted) {
    return withDefaultTexts({
      heading: "That move did not finish.",
      why: "A broker may have been slow, or down.",
      next: whatIf === null ? REPEAT_BUTTON : { do: "see", label: "Try again" },
      alternatives: [whatIf === null ? LEAVE_BUTTON : backButton(whatIf)],
    });
  }
  if (isOverdue && whatIf === null) {
    return withDefaultTexts({
      heading: `${say(move.button)} …`,
      why: "This takes longer than usual. You can wait, or try again.",
      next: REPEAT_BUTTON,
      alternatives: [LEAVE_BUTTON],
    });
  }
  if (whatIf !== null) return demonstrationTexts(run, whatIf, play, say);
  // A message that was copied to another topic is not lost when its original topic is lost.
  const loss = run.isMoved || run.isLossHidden ? null : lossHighlight(play);
  if (run.isTrapped) {
    const next: PageAction = { do: "retry", label: "Undo it, and start again" };
    return withDefaultTexts({
      heading,
      why: "That didn't help. Try something else.",
      highlight: loss,
      next,
      alternatives: [LEAVE_BUTTON],
    });
  }
  if (step === null) {
    const next = nextOnPath(chapter.id, isSimulated);
    const onwards: PageAction | null =
      next === undefined ? null : { do: "chapter", id: next.id, label: `Next: ${next.title}` };
    return withDefaultTexts({
      heading,
      why: say(chapter.end),
      difference: chapter.difference,
      highlight: loss,
      settledGuess,
      next: onwards ?? LEAVE_BUTTON,
      alternatives: onwards === null ? [] : [LEAVE_BUTTON],
    });
  }
  if (move !== null) {
    return withDefaultTexts({
      heading: `${say(move.button)} …`,
      why:
        run.guess === null ? "This step ends when the brokers report the result." : `Your guess: “${run.guess.say}”.`,
      next: { do: "skip", label: "Skip to the end" },
    });
  }
  const highlight = isBegun && !run.isMoved ? (loss ?? ackDurationHighlight(run, play)) : null;
  // The next question would draw the eye away from the verdict.
  if (settledGuess !== null && step.ask !== undefined)
    return withDefaultTexts({ heading, highlight, settledGuess, next: { do: "continue", label: "Next question" } });
  const others = step.alternatives ?? [];
  return withDefaultTexts({
    heading: (isBegun && !run.isResultRead) || step.ask === undefined ? heading : "",
    why: say(isBegun ? (step.text ?? "") : chapter.scene),
    next: buttonFor(step, 0, say),
    alternatives: [...others.map((each, index) => buttonFor(each, index + 1, say)), ...(isBegun ? [] : [LEAVE_BUTTON])],
    highlight,
    question: currentQuestion(run),
    settledGuess,
  });
}

/** Returns the index of the step that the page shows. A verdict belongs to the step whose question it answers. */
export function shownStep({ completedSteps, settledGuess, step, isTrapped }: ChapterRun): number {
  return settledGuess !== null && step?.ask !== undefined && !isTrapped ? completedSteps - 1 : completedSteps;
}

/** Returns the question of the current step, or null if there is none. */
export function currentQuestion({ step, cast, guess, isPredicting }: ChapterRun): AskedQuestion | null {
  if (step?.ask === undefined) return null;
  const reply = guess === null ? "" : isPredicting ? "Now try it, and see whether you are right." : guess.reply;
  return { ask: withBrokerIds(step.ask, cast), answers: step.answers ?? [], guess, reply };
}

const LEAVE_BUTTON: PageAction = { do: "leave", label: "Back to the story" };
const REPEAT_BUTTON: PageAction = { do: "repeat", label: "Try again" };

function backButton({ home }: WhatIf): PageAction {
  return { do: "back", label: `Back to “${home.chapter.title}”` };
}

/** Returns the number of acknowledged messages that were lost, or null if there are none. */
function lossHighlight({ lostCount }: Play): Highlight | null {
  const says = `although ${lostCount === 1 ? "it was" : "they were"} acknowledged`;
  return lostCount === 0 ? null : { ns: 0, lost: lostCount, says };
}

function ackDurationHighlight({ chapter }: ChapterRun, play: Play): Highlight | null {
  if (chapter.shows !== "time") return null;
  // After a fault, the duration of an earlier send would be misleading.
  return play.last === null || play.period?.kind !== "send" ? null : ackHighlight(play.last);
}

/**
 * Returns the texts and buttons shown while another chapter demonstrates a wrong answer. When the
 * demonstration is over, the main button leads back to the learner's chapter.
 */
function demonstrationTexts(
  { move, explanation, chapter, isOver }: ChapterRun,
  whatIf: WhatIf,
  play: Play,
  say: (text: string) => string,
): PageTexts {
  const back = backButton(whatIf);
  const why = move !== null ? `${say(move.button)} …` : say(explanation === "" ? chapter.scene : explanation);
  return withDefaultTexts({
    heading: whatIf.answer.reply,
    why,
    next: isOver ? back : { do: "skip", label: "Skip to the end" },
    highlight: isOver ? lossHighlight(play) : null,
    alternatives: [isOver ? { do: "see", label: "Play it again" } : back],
  });
}

function buttonFor(move: Move, index: number, say: (text: string) => string): PageAction {
  return {
    do: "move",
    index,
    label: say(move.button),
    // A trap's button is never red, because the colour would give the trap away.
    isDanger: move.isTrap !== true && (move.danger === true || move.do.some((action) => action.do === "kill")),
  };
}
