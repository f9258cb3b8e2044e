import { Link } from "@tanstack/react-router";
import { type FormEvent, lazy, type ReactNode, Suspense, useEffect, useRef, useState } from "react";
import type { StoryBase } from "../../../console/event";
import { backend } from "../../../console/web/ui/backend";
import { useMedia } from "../../../console/web/ui/media";
import { counted } from "../../../core/base/text";
import { FIRST_STOP, OPENING } from "../../chapters/path";
import { chapterTexts, shownStep } from "../../story/chapter-telling";
import { buildPicture } from "../../story/pictures/pictures";
import type { Story } from "../../story/story";
import { answerQuestions, buildPageTexts, numberWord, type PageAction, type Scene } from "../../story/telling";
import { loadSummary } from "../engine/saved-summary";
import type { StoryStore } from "../engine/store";
import { OtherWays } from "../lessons/way-list";
import { ChapterHeader } from "../parts/chapter-header";
import { EnterKey, PrimaryButton, useEnterKey } from "../parts/go";
import { Guess, Verdict } from "../parts/guess";
import { BrokerMark, Icon } from "../parts/icons";
import { Heading } from "../parts/prediction";
import { SendLine } from "../parts/send-line";
import { InTerminal, Problem, QuietButton } from "../parts/step";
import { Cast } from "./cast";
import { Clock, TimeBar } from "./clock";
import { Ending } from "./ending";
import { Hint } from "./hint";
import { PictureView } from "./picture";
import { Indicators } from "./witnesses";

const ElectionDialog = lazy(async () => ({ default: (await import("./election")).ElectionDialog }));

/** Number of a message's characters that its line of code shows, so that the line leaves room for the picture. */
const MAX_CODE_LENGTH = 48;

/** The story's steps are to send, kill, read and restart. */
const STEPS = 4;

interface StageProps {
  readonly store: StoryStore;
  readonly story: Story;
  readonly base: StoryBase;
  readonly message: string;
  onMessage(value: string): void;
  /** Button action in progress; null if there is none. */
  readonly busy: PageAction["do"] | null;
  /** Error from the last action; "" if the action succeeded. */
  readonly problem: string;
  onAction(act: PageAction): void;
  /** The flow and the process table, which are shown while the story plays. */
  readonly board: ReactNode;
  /** The learner's run, which is shown when the story has ended. */
  readonly recap: ReactNode;
}

/**
 * Renders the main part of the first page, which explains what is happening and why, offers the
 * next action, and shows the cluster below.
 */
export function Stage(props: StageProps) {
  const { store, story, base, message, onMessage, busy, problem, onAction } = props;
  const { play } = store;
  const isMotionReduced = useMedia("(prefers-reduced-motion: reduce)");
  const { chapter } = store;
  const telling = chapter === null ? buildPageTexts(play, story, base) : chapterTexts(chapter, play, backend.isInPage);
  const { scene, heading, why, next, alternatives, highlight, question, settledGuess = null, difference } = telling;
  const [isWritingMore, setWritingMore] = useState(false);
  const [showsElection, setShowsElection] = useState(false);
  const isWriting = scene === "write" || isWritingMore;
  const isRunning =
    scene === "travel" || scene === "elect" || scene === "return" || (scene === "chapter" && next?.do === "skip");
  const button = useRef<HTMLButtonElement>(null);
  const input = useRef<HTMLInputElement>(null);
  const controls = useRef<HTMLDivElement>(null);
  const wasWriting = useRef(isWriting);
  /**
   * Whether the last click or key press was on the stage. If so, the next control on the stage gets
   * the keyboard focus.
   */
  const isPressed = useRef(false);
  const press = (act: PageAction): void => {
    isPressed.current = true;
    if (act.do === "more") {
      onMessage("And this?");
      setWritingMore(true);
    } else onAction(act);
  };
  useEffect(() => {
    // The main button keeps the focus, because it stays in place. The focus moves only when the
    // text field appears or disappears.
    if (isWriting === wasWriting.current) return;
    wasWriting.current = isWriting;
    // Do not move the focus if the learner is using another part of the page.
    if (!isPressed.current) return;
    isPressed.current = false;
    if (isWriting) input.current?.select();
    else button.current?.focus({ preventScroll: true });
  }, [isWriting]);
  useEffect(() => {
    // On a touch screen, the focus would open a keyboard that covers the picture.
    if (matchMedia("(pointer: coarse)").matches || document.activeElement?.matches("body, main") === false) return;
    input.current?.focus({ preventScroll: true });
    input.current?.select();
  }, []);
  useEnterKey(controls);
  useEffect(() => {
    // On a phone, the learner may have pressed the last button while looking at the table.
    if (scene === "end") scrollTo(0, 0);
  }, [scene]);
  const send = (event: FormEvent): void => {
    event.preventDefault();
    if (message.trim() === "") {
      input.current?.focus();
      return;
    }
    setWritingMore(false);
    press({ do: "send", label: "Send" });
  };
  const isEmpty = message.trim() === "";
  const demonstrationPlace = store.place.isScratch ? "shown on a second, temporary cluster" : "shown in another topic";
  const frame = chapter === null || chapter.whatIf === null ? "" : `What if: ${demonstrationPlace}`;
  const picture = chapter === null ? null : buildPicture(chapter, play, story);
  const home = chapter?.whatIf?.home ?? chapter;
  const isMoved = chapter?.isMoved === true;
  const pid = next?.do === "kill" ? (story.lanes.get(next.broker)?.pid ?? null) : null;
  const stage = (
    <div className={`scene is-${scene}`} data-scene={scene}>
      {home === null ? (
        <ChapterHeader id={FIRST_STOP.id} title={FIRST_STOP.title} step={completedSteps(scene, play)} steps={STEPS} />
      ) : (
        <ChapterHeader
          id={home.chapter.id}
          title={home.chapter.title}
          step={shownStep(home)}
          steps={home.chapter.steps.length}
        />
      )}
      <div className={question === null ? "say" : "say is-asking"}>
        <div className="told" role="status">
          <div className="said">
            {question === null ? (
              <Heading text={heading} />
            ) : (
              <p className="result" data-step={heading === "" ? undefined : chapter?.completedSteps}>
                {heading}
              </p>
            )}
            <p className={chapter?.step === null ? "lede is-idea" : "lede"}>{why}</p>
            {settledGuess === null ? null : (
              <Verdict guess={settledGuess} onDemonstrate={() => press({ do: "see", label: "" })} />
            )}
            {difference === undefined ? null : (
              <p className="difference">
                <b>Apache Kafka differs.</b> {difference}
              </p>
            )}
          </div>
          {isWriting || question !== null ? null : <Hint act={next} word={telling.termNote} />}
        </div>
        {scene === "write" ? (
          <Link to="/" search={{ chapter: OPENING.id }} className="offer">
            <b>New to Kafka?</b> <span>See why it exists (1 min)</span>
          </Link>
        ) : null}
        {question === null ? null : <Guess question={question} store={store} />}
        <div className="act" ref={controls}>
          {isWriting ? (
            <form className="write" onSubmit={send}>
              <div className="field">
                <label className="visually-hidden" htmlFor="your-message">
                  Your message
                </label>
                <input
                  id="your-message"
                  ref={input}
                  value={message}
                  onChange={(event) => onMessage(event.target.value)}
                  onKeyDown={({ key, currentTarget }) => {
                    // The page's letter keys work only outside the field.
                    if (key === "Escape") currentTarget.blur();
                  }}
                  autoComplete="off"
                  spellCheck={false}
                  aria-invalid={isEmpty}
                  aria-describedby={isEmpty ? "one-word" : undefined}
                />
                {isEmpty ? (
                  <p className="note" id="one-word">
                    <span className="bad">
                      <Icon name="cross" />
                    </span>{" "}
                    One word is enough.
                  </p>
                ) : null}
              </div>
              <p className="as-code">
                <span className="comment">{"// In a program: producer.send(topic, message)"}</span>
                <SendLine topic={story.topic} message={message} maxLength={MAX_CODE_LENGTH} />
              </p>
              <button type="submit" className="go" disabled={busy === "send" || base.readOnly}>
                {busy === "send" ? "Sending …" : "Send"} <EnterKey />
              </button>
            </form>
          ) : next === null ? null : (
            <PrimaryButton
              label={next.label}
              button={button}
              tone={
                next.do === "kill" || (next.do === "move" && next.isDanger) ? "red" : next.do === "skip" ? "wait" : ""
              }
              showsKey
              isWaiting={busy === next.do}
              onPress={() => press(next)}
            />
          )}
          {isWritingMore
            ? null
            : alternatives.map((each) => (
                <QuietButton key={each.label} label={each.label} onPress={() => press(each)} />
              ))}
          {scene === "write" && alternatives.length === 0 && loadSummary() !== null ? (
            <QuietButton label="Your last table and quiz" onPress={() => onAction({ do: "review", label: "" })} />
          ) : null}
          {chapter?.chapter.picture === "quorum" ? (
            <button type="button" className="watch" onClick={() => setShowsElection(true)}>
              <Icon name="play" /> Watch an election in slow motion
            </button>
          ) : null}
          {pid === null || base.inProcess ? null : <InTerminal command={`kill -9 ${pid}`} />}
        </div>
        <Clock
          store={store}
          highlight={highlight}
          isRunning={isRunning && picture === null}
          onReplay={isMotionReduced || picture !== null || store.play.period === null ? null : () => store.playAgain()}
        />
      </div>
      <Problem problem={problem} />
      {scene === "end" ? null : picture !== null ? (
        <PictureView picture={picture} frame={frame} />
      ) : (
        <>
          <Cast
            play={play}
            story={story}
            telling={telling}
            frame={frame}
            chapter={chapter}
            isMotionReduced={isMotionReduced}
            onAction={onAction}
          />
          {chapter?.step?.showsIndicators === true && chapter.move === null && !chapter.isTrapped ? (
            <Indicators store={store} story={story} />
          ) : null}
          {scene === "write" ? (
            <>
              <p className="real">{describeCluster(base)}</p>
              {props.board}
              <OtherWays />
            </>
          ) : (
            <>
              {scene === "kept" ? (
                <LetterComparison play={play} />
              ) : chapter === null || chapter.chapter.shows === "time" ? (
                <TimeBar store={store} isRunning={isRunning} />
              ) : null}
              {chapter === null ? props.board : null}
              {isMoved ? null : (
                <dl className="three">
                  {answerQuestions(story, chapter?.firstAcks).map(({ question, brokers, joined, says }) => (
                    <div key={question}>
                      <dt>{question}</dt>
                      <dd>
                        {brokers.map((id, index) => (
                          <span key={id} className="one">
                            {index > 0 && joined === "or" ? "or " : ""}
                            <BrokerMark id={id} />
                            {id}
                          </span>
                        ))}
                        {says}
                      </dd>
                    </div>
                  ))}
                </dl>
              )}
            </>
          )}
        </>
      )}
    </div>
  );
  return (
    <>
      {stage}
      {scene === "end" ? (
        <>
          {props.recap}
          <Ending play={play} story={story} isPlayed={store.hasRead} />
        </>
      ) : null}
      <Suspense>{showsElection ? <ElectionDialog onClose={() => setShowsElection(false)} /> : null}</Suspense>
    </>
  );
}

/** Returns how many of the story's steps are complete. Killing a follower, or starting it again, is not a step. */
function completedSteps(scene: Scene, { messages, deaths }: StoryStore["play"]): number {
  if (scene === "write") return 0;
  if (scene === "end") return STEPS;
  if (scene === "kept" || deaths.some(({ wasLeader, isRead }) => wasLeader && isRead)) return 3;
  if (deaths.some(({ wasLeader }) => wasLeader)) return 2;
  return messages.some(({ ackDelayNs }) => ackDelayNs !== null) ? 1 : 0;
}

function describeCluster({ brokers, inProcess, noFaults }: StoryBase): string {
  const what = inProcess ? "real brokers, all within one program" : "real brokers, each a separate process";
  const where = backend.isInPage
    ? "real brokers that run in this page, with simulated disks and a simulated network. In a moment you will break one."
    : noFaults === null
      ? `${what} on this machine. In a moment you will break one.`
      : "real brokers of your cluster.";
  return `${brokers.length === 1 ? "This is one of the" : `These are ${numberWord(brokers.length).toLowerCase()}`} ${where}`;
}

const MAX_LETTERS = 20;

/** Compares the message that was sent with the one that was read, letter by letter. */
function LetterComparison({ play }: { play: StoryStore["play"] }) {
  const message = play.lastRead;
  if (message === null) return null;
  const all = [...message.value];
  const shown = all.slice(0, MAX_LETTERS);
  const isEqual = message.reading?.isEqual === true;
  return (
    <div className="bytes wide" aria-hidden="true" style={{ "--count": shown.length } as React.CSSProperties}>
      <div>You sent</div>
      {shown.map((each, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: letters repeat, and never move
        <span key={index}>{each}</span>
      ))}
      <div>It returned</div>
      {shown.map((each, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: letters repeat, and never move
        <span key={index} className={isEqual ? "b" : ""} style={{ "--n": index } as React.CSSProperties}>
          {isEqual ? each : "?"}
        </span>
      ))}
      <div className="eq">
        {isEqual ? "Identical" : "Different"}
        <span>
          {all.length > MAX_LETTERS ? `${MAX_LETTERS} of ${all.length} letters shown` : counted(message.bytes, "byte")}
        </span>
      </div>
    </div>
  );
}
