import { Link, useSearch } from "@tanstack/react-router";
import { type CSSProperties, useEffect, useRef, useState } from "react";
import { backend } from "../../../console/web/ui/backend";
import { Loading } from "../../../console/web/ui/parts";
import { RELEASE } from "../../../runtime/release";
import { nextOnPath } from "../../chapters/path";
import type { Answer } from "../../chapters/step";
import { tellChallenge } from "../../flow/challenge";
import {
  type Move,
  type Run,
  type RunLink,
  readRunLink,
  SAFE_SETTINGS,
  type Settings,
  withSetting,
  writeRunLink,
} from "../../flow/run";
import { FIRST_SETTINGS, type FlowStep, STEPS, type StepTexts } from "../../flow/steps";
import type { FlowView } from "../../flow/view";
import { RELEASE_FOLDER } from "../engine/place";
import { markSceneSeen } from "../engine/seen";
import { storeAnswer } from "../engine/stored-guesses";
import { ChapterHeader } from "../parts/chapter-header";
import { PrimaryButton } from "../parts/go";
import { Verdict } from "../parts/guess";
import { Heading, Prediction } from "../parts/prediction";
import { dropRepeatedClick } from "../parts/single-click";
import { Problem, QuietButton } from "../parts/step";
import { Counters, KeyOrder, Picture } from "./picture";
import { Sandbox } from "./sandbox";
import { useRun } from "./use-run";
import "./flow.css";

const SANDBOX = STEPS.length;
const SPEEDS = [0.25, 0.5, 1, 2, 4];
const STEP_BACK_TICKS = 20;

/** The chapter "A whole cluster, alive". Its brokers run in the page, also in the console of a real cluster. */
export function Page() {
  const { run: text, mode } = useSearch({ from: "/" });
  let link: RunLink | null;
  try {
    link = text === undefined ? null : readRunLink(text);
  } catch (error) {
    return (
      <div className="note is-red" role="alert">
        <strong>This link cannot be played.</strong> {(error as Error).message}{" "}
        <Link to="/" search={{ chapter: "cluster" }}>
          Start the chapter
        </Link>
      </div>
    );
  }
  return <Chapter key={`${text} ${mode}`} link={link} firstStep={link?.step ?? (mode === "sandbox" ? SANDBOX : 0)} />;
}

function newRun(settings: Settings): Run {
  return { seed: Math.floor(Math.random() * 1e6), settings, actions: [], tick: 0 };
}

function Chapter({ link, firstStep }: { link: RunLink | null; firstStep: number }) {
  const [index, setIndex] = useState(firstStep);
  const [run, setRun] = useState(() => link?.run ?? newRun(index < SANDBOX ? FIRST_SETTINGS : SAFE_SETTINGS));
  const [isPaused, setPaused] = useState(link !== null);
  const [speed, setSpeed] = useState(1);
  const [guess, setGuess] = useState<Answer | null>(null);
  const { view, isStarting, problem, play } = useRun(run, isPaused, speed);
  const step: FlowStep | undefined = STEPS[index];
  /** The latest result. It stays if its condition fails for a moment, as when the producer retries a message. */
  const told = useRef<{ step: FlowStep; texts: StepTexts } | null>(null);
  /** Whether the learner has played every step so far. A link, or the way to the challenge, leaves steps out. */
  const [isFromStart, setFromStart] = useState(firstStep === 0);
  useEffect(() => {
    if (isFromStart && index === SANDBOX - 1) markSceneSeen("cluster");
  }, [isFromStart, index]);
  useEffect(() => {
    // A focused control handles Enter itself. A chosen answer passes it on to the main button.
    const onKey = ({ key, repeat, target }: KeyboardEvent): void => {
      if (key === "Enter" && !repeat && (target as Element).matches("body, main, .guess [aria-pressed=true]"))
        document.querySelector<HTMLElement>(".act button.go")?.click();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  if (view === null) return problem === "" ? <Loading what="the brokers" /> : <Problem problem={problem} />;

  const begin = (next: number, settings: Settings): void => {
    setIndex(next);
    setFromStart(next === 0);
    setRun(newRun(settings));
    setGuess(null);
    setPaused(false);
  };
  const onMove = (move: Move): void => {
    play(move);
    setPaused(false);
  };
  const stepBack = (): void => {
    // A step's text depends on its move, so only the sandbox takes moves back.
    const earliest = step === undefined ? 0 : (view.run.actions.at(-1)?.tick ?? 0);
    const tick = Math.max(earliest, view.run.tick - STEP_BACK_TICKS);
    setRun({ ...view.run, tick, actions: view.run.actions.filter((each) => each.tick <= tick) });
    setPaused(true);
    told.current = null;
  };
  const onNext = (): void => {
    if (step?.move !== undefined) onMove(step.move);
    if (step === undefined || !("question" in step)) setGuess(null);
    else if (guess !== null)
      storeAnswer({ chapter: "cluster", step: index, ask: step.question.ask }, guess, step.question.answers);
    if (index + 1 < SANDBOX) setIndex(index + 1);
    else begin(SANDBOX, SAFE_SETTINGS);
  };
  const result = step !== undefined && "tell" in step ? step.tell(view) : null;
  if (step !== undefined && result !== null) told.current = { step, texts: result };
  const texts = step === undefined ? tellChallenge(view) : told.current?.step === step ? told.current.texts : null;
  const isWaiting = isStarting || (step !== undefined && "tell" in step && texts === null);
  return (
    <div className="first" onClickCapture={dropRepeatedClick} style={{ "--speed": speed } as CSSProperties}>
      <div className={`scene is-flow ${isPaused ? "is-paused" : ""}`} data-step={index} aria-busy={isStarting}>
        {step === undefined ? null : (
          <ChapterHeader id="cluster" title="A whole cluster, alive" step={index} steps={SANDBOX} />
        )}
        <div className="say">
          {step !== undefined && "question" in step ? (
            <Prediction question={step.question} guess={guess} onGuess={setGuess} />
          ) : (
            <Told texts={texts ?? { heading: step?.meanwhile ?? "", text: "" }} guess={isWaiting ? null : guess} />
          )}
          {step === undefined ? (
            <NextChapterLink />
          ) : (
            <div className="act">
              <PrimaryButton
                label={step.button}
                tone={"question" in step ? "red" : ""}
                showsKey
                isWaiting={isWaiting}
                onPress={onNext}
              />
              {index === 0 ? (
                <QuietButton label="Skip to the challenge" onPress={() => begin(SANDBOX, SAFE_SETTINGS)} />
              ) : null}
            </div>
          )}
          <Counters counts={view.counts} />
        </div>
        <Problem problem={problem} />
        {link?.run === run && view.run.tick === run.tick ? <ReplayResult link={link} view={view} /> : null}
        {step === undefined ? (
          <Sandbox
            view={view}
            settings={run.settings}
            onSetting={(knob, value) => begin(SANDBOX, withSetting(run.settings, knob, value))}
            onMove={onMove}
          />
        ) : "showsKeys" in step ? (
          <KeyOrder keys={view.keys} />
        ) : (
          <Picture view={view} hidden={STEPS.slice(index + 1).flatMap(({ explains }) => explains ?? [])} />
        )}
      </div>
      <nav className="fold flow-fold" aria-label="More">
        <QuietButton label={isPaused ? "Continue" : "Pause"} onPress={() => setPaused(!isPaused)} />
        <QuietButton label="Back 2 s" onPress={() => isStarting || stepBack()} />
        <label className="flow-speed">
          Speed
          <select value={speed} onChange={({ target }) => setSpeed(Number(target.value))}>
            {SPEEDS.map((each) => (
              <option key={each} value={each}>
                {each}×
              </option>
            ))}
          </select>
        </label>
        <QuietButton
          label="Start over"
          onPress={() => (step === undefined ? begin(SANDBOX, run.settings) : begin(0, FIRST_SETTINGS))}
        />
        <CopyLink view={view} step={index} />
        <Link to="/learn" className="quiet">
          All chapters
        </Link>
        <p className="flow-origin">Real broker code on simulated machines.</p>
      </nav>
    </div>
  );
}

/** Leads on from the challenge. It is a link, so that one Enter too many does not skip the challenge. */
function NextChapterLink() {
  const next = nextOnPath("cluster", backend.isInPage);
  return next === undefined ? null : (
    <div className="act">
      <Link to="/" search={{ chapter: next.id }} className="go">
        Next chapter: {next.title}
      </Link>
    </div>
  );
}

function Told({ texts: { heading, text, term, difference }, guess }: { texts: StepTexts; guess: Answer | null }) {
  return (
    <div className="told">
      <div className="said">
        <div role="status">
          <Heading text={heading} />
          {/* The text's figures change several times a second, which is too often to announce. */}
          <p className="lede" aria-live="off">
            {text}
          </p>
          {guess === null ? null : <Verdict guess={guess} />}
        </div>
      </div>
      {term === undefined ? null : (
        <p className="word">
          <dfn>{term[0]}</dfn> <span>{term[1]}</span>
        </p>
      )}
      {difference === undefined ? null : (
        <p className="difference">
          <b>Apache Kafka differs.</b> {difference}
        </p>
      )}
    </div>
  );
}

function ReplayResult({ link, view }: { link: RunLink; view: FlowView }) {
  const isEqual = link.hash === view.hash;
  return (
    <p className={`note ${isEqual ? "" : "is-red"}`} role="status" data-compared={isEqual ? "equal" : "different"}>
      {isEqual
        ? "This run is identical to the one in the link, event for event."
        : `This run differs from the one in the link. The link is from Holdfast ${link.release}, and this page has ${RELEASE}.`}{" "}
      It is paused where the link was copied.
    </p>
  );
}

function CopyLink({ view: { run, hash }, step }: { view: FlowView; step: number }) {
  const [copied, setCopied] = useState<{ link: string; isInClipboard: boolean } | null>(null);
  const copy = async (): Promise<void> => {
    const query = `?chapter=cluster&run=${writeRunLink({ release: RELEASE, step, run, hash })}`;
    // A static site keeps the folder of each release, so its links outlive an update.
    const isSite = backend.isInPage && document.documentElement.dataset.cluster === undefined;
    const link = new URL(backend.isInPage ? `#/${query}` : query, isSite ? RELEASE_FOLDER : location.href).href;
    try {
      await navigator.clipboard.writeText(link);
      setCopied({ link, isInClipboard: true });
    } catch {
      // Browsers offer the clipboard only on localhost and over HTTPS.
      setCopied({ link, isInClipboard: false });
    }
  };
  return (
    <>
      <button
        type="button"
        className="quiet"
        onClick={() => void copy()}
        onBlur={() => setCopied(copied?.isInClipboard ? null : copied)}
        data-link={copied?.link}
      >
        <span aria-live="polite">{copied?.isInClipboard ? "Link copied" : "Copy a link to this run"}</span>
      </button>
      {copied?.isInClipboard === false ? <input readOnly value={copied.link} aria-label="Link to this run" /> : null}
    </>
  );
}
