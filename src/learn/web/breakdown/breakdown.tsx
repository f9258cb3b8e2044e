import { Link, useNavigate, useSearch } from "@tanstack/react-router";
import {
  lazy,
  Suspense,
  useCallback,
  useContext,
  useEffect,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  useSyncExternalStore,
} from "react";
import { describeError } from "../../../console/web/ui/api";
import { backend } from "../../../console/web/ui/backend";
import { loadPreference, savePreference } from "../../../console/web/ui/keep";
import { Dialog, ErrorNote, Loading } from "../../../console/web/ui/parts";
import { type Tools, ToolsContext } from "../../../console/web/ui/tools";
import { lessonTopicName, movesOf } from "../../chapters/chapter";
import { findChapter, isPlayable } from "../../chapters/chapters";
import { OPENING } from "../../chapters/path";
import { retell } from "../../story/retell";
import { summarize } from "../../story/summary";
import type { PageAction } from "../../story/telling";
import { type Acks, injectFault, REPLICATED_TOPIC, read, send } from "../engine/actions";
import {
  demonstrateAnswer,
  enterChapter,
  openChapter,
  playMove,
  repeatStep,
  returnToChapter,
} from "../engine/chapter-play";
import { rememberKilled, useCleanStart } from "../engine/clean-start";
import { markSceneSeen } from "../engine/seen";
import { type PartitionLocation, StoryStore } from "../engine/store";
import { TEXT_FIELDS } from "../parts/prediction";
import { dropRepeatedClick } from "../parts/single-click";
import { NotOpened } from "../parts/step";
import { RunningBrokers } from "../stage/running";
import { Stage } from "../stage/stage";
import type { ActionErrors } from "./controls";
import { LiveBoard } from "./live-board";
import { type Panel, findPanelContaining as panelContaining } from "./panels";
import { usePredictions } from "./predictions";
import { focusQuiz, Recap } from "./recap";

/**
 * Loads the panels' code when the first panel is opened, because most visitors initially see only
 * the stage.
 */
const loadDetail = (): Promise<typeof import("./detail")> => import("./detail");
const Detail = lazy(() =>
  loadDetail().then(
    ({ Detail }) => ({ default: Detail }),
    () => ({ default: NotLoaded }),
  ),
);

const NO_ERRORS: ActionErrors = {};
const FIRST_VALUE = "Dear future me";

const Opening = lazy(async () => ({ default: (await import("../stage/opening")).Opening }));

/** Renders the opening, the story or a chapter, as the page's URL says. */
export function Breakdown() {
  const { chapter } = useSearch({ from: "/" });
  return chapter === OPENING.id ? <Opening /> : <StoryPage />;
}

function StoryPage() {
  const search = useSearch({ from: "/" });
  const navigate = useNavigate();
  const topic = search.topic ?? REPLICATED_TOPIC;
  const partition = Number(search.partition ?? 0) || 0;
  const isScratch = search.cluster === "scratch";
  const store = useMemo(() => new StoryStore(), []);
  const tools = useContext(ToolsContext) as Tools<StoryStore>;
  useSyncExternalStore(store.subscribe, store.getVersion);
  /** Error that prevents the chapter from starting; null if there is none. */
  const [openError, setOpenError] = useState<unknown>(null);
  const [value, setValue] = useState(FIRST_VALUE);
  const [acks, setAcks] = useState<Acks>(-1);
  const [sending, setSending] = useState(false);
  const [answer, setAnswer] = useState("");
  const [errors, setErrors] = useState<ActionErrors>(NO_ERRORS);
  const [selected, setSelected] = useState<number | null>(null);
  const [hasLetterKeys, setLetterKeys] = useState(() => loadPreference("letters") !== "off");
  const [help, setHelp] = useState(false);
  const [isReading, setReading] = useState(false);
  const { panel, part, openPanel, openPart } = usePanel(needsLab(search));

  const named = search.chapter === undefined ? null : findChapter(search.chapter);
  const chapter = named !== null && isPlayable(named, backend.isInPage) ? named : null;
  useEffect(() => {
    setOpenError(null);
    if (chapter !== null) {
      setErrors(NO_ERRORS);
      return enterChapter(store, chapter, setOpenError);
    }
    store.lesson = null;
    store.setChapter(null);
    const { place } = store;
    const isShown = place.topic === topic && place.partition === partition && place.isScratch === isScratch;
    // If the URL changed because of a click, the partition may already be open.
    if (!isShown) void store.open({ topic, partition, isScratch });
    return undefined;
  }, [store, topic, partition, isScratch, chapter]);
  useEffect(() => () => store.close(), [store]);
  const isStory = chapter === null && panel !== "lab" && !needsLab(search);
  const isRestarting = useCleanStart(store, isStory);
  const run = store.chapter;
  const isPlayed = run?.chapter === chapter && run.step === null && run.isPlayedHere && run.whatIf === null;
  useEffect(() => {
    if (isPlayed && chapter !== null) markSceneSeen(chapter.id);
  }, [isPlayed, chapter]);

  const go = (place: PartitionLocation): void => {
    void navigate({
      to: "/",
      search: {
        ...(place.topic === REPLICATED_TOPIC ? {} : { topic: place.topic }),
        ...(place.partition === 0 ? {} : { partition: String(place.partition) }),
        ...(place.isScratch ? { cluster: "scratch" } : {}),
        ...(search.predict === undefined ? {} : { predict: search.predict }),
      },
    });
  };
  const setPredicting = (on: boolean): void => {
    const { predict: _, ...rest } = search;
    void navigate({ to: "/", search: on ? { ...rest, predict: "on" } : rest, replace: true, resetScroll: false });
  };
  const predictions = usePredictions(store, store.story, search.predict !== undefined);

  /** Waits for a button's action to finish. If it fails, `part` of the page shows the error. */
  const runAndReport = useCallback(async (doing: Promise<unknown>, part: keyof ActionErrors = "run") => {
    setErrors(NO_ERRORS);
    await doing.catch((problem: unknown) => setErrors({ [part]: problem }));
  }, []);

  const sendMessage = useCallback(
    async (acks: Acks) => {
      if (sending) return;
      setSending(true);
      setErrors(NO_ERRORS);
      setAnswer("");
      const wasLive = store.feed === "live";
      try {
        const result = await send(store, value, acks);
        setAnswer(
          result.offset === null
            ? "Sent. With acks=0 there is no response, so only the events show what happened."
            : wasLive || store.feed === "live"
              ? `Acknowledged at offset ${result.offset}, ${result.ms.toFixed(1)} ms after the producer sent it.`
              : `The producer got offset ${result.offset}. The event feed is down, so the page cannot show what happened.`,
        );
      } catch (problem) {
        setErrors({ run: problem });
      } finally {
        setSending(false);
      }
    },
    [store, value, sending],
  );

  /** The faults that have had no response yet. A different one need not wait for them. */
  const pendingFaults = useRef(new Set<string>());
  const breakBroker = useCallback(
    async (verb: string, broker: number | null) => {
      const name = `${verb} ${broker}`;
      if (pendingFaults.current.has(name)) return;
      pendingFaults.current.add(name);
      await runAndReport(injectFault(store, verb, broker), broker === null ? "all" : "fault");
      pendingFaults.current.delete(name);
    },
    [store, runAndReport],
  );

  const setMinInsync = async (value: number): Promise<void> => {
    await store.command(`/api/topics/${store.topic}/config`, { key: "min.insync.replicas", value: String(value) });
    if (store.base?.source === "protocol") await store.open(store.place);
  };

  const playChapter = (id: string): void => {
    openPanel(null);
    void navigate({ to: "/", search: { chapter: id } });
  };

  const act = async (next: PageAction): Promise<void> => {
    const played = store.chapter;
    const answer = played?.whatIf?.answer ?? played?.settledGuess ?? null;
    const move = next.do === "move" ? movesOf(played?.step ?? null)[next.index] : undefined;
    // The page may be reloaded before it has shown the broker's death.
    if (next.do === "kill" && isStory) rememberKilled([next.broker]);
    if (next.do === "send") await sendMessage(-1);
    else if (next.do === "kill") await breakBroker("kill", next.broker);
    else if (next.do === "start") await breakBroker("restart", next.broker);
    else if (next.do === "heal") await breakBroker("heal", next.broker);
    else if (next.do === "quiz") focusQuiz();
    else if (next.do === "review") openPanel("steps");
    else if (next.do === "skip") store.skip();
    else if (next.do === "chapter") playChapter(next.id);
    else if (next.do === "leave") void navigate({ to: "/", search: {} });
    else if (move !== undefined) await runAndReport(playMove(store, move));
    else if (next.do === "retry" && played !== null) await runAndReport(openChapter(store, played.chapter));
    else if (next.do === "see" && played !== null && answer !== null)
      await runAndReport(demonstrateAnswer(store, answer, played.whatIf?.home ?? played));
    else if (next.do === "back" && played?.whatIf) await runAndReport(returnToChapter(store, played.whatIf));
    else if (next.do === "repeat" && played !== null) await runAndReport(repeatStep(store, played));
    else if (next.do === "continue" && played !== null) {
      played.settledGuess = null;
      played.isResultRead = true;
      store.setChapter(played);
    } else if (next.do === "again") {
      setErrors(NO_ERRORS);
      setValue(FIRST_VALUE);
      store.startOver();
    } else if (next.do === "read") {
      setReading(true);
      await runAndReport(read(store, store.play.subject?.message), "read");
      setReading(false);
    }
  };

  useEffect(() => {
    if (!hasLetterKeys) return;
    const onKey = (event: KeyboardEvent) => {
      const at = event.target as HTMLElement;
      if (event.ctrlKey || event.metaKey || event.altKey || at.matches(TEXT_FIELDS)) return;
      if (document.querySelector("dialog[open]") !== null) return;
      const { key } = event;
      if (event.repeat && key !== "[" && key !== "]") return;
      if (key === "w") openPanel(panel === null || panel === "lab" ? "steps" : null);
      else if (key === "e") openPanel(panel === "lab" ? null : "lab");
      else if (key === "l") void navigate({ to: "/learn" });
      else if (key === "?") setHelp(true);
      else if (key === "Escape" && panel !== null) openPanel(null);
      else if (panel === null) {
        if (key === "p") store.playAgain();
        else if (key === "Escape") store.skip();
        else return;
      } else if (key === "s") void sendMessage(acks);
      else if (key >= "1" && key <= "9") setSelected(Number(key));
      else if (key === "k" && selected !== null) void breakBroker("kill", selected);
      else if (key === "r" && selected !== null) void breakBroker("restart", selected);
      else if (key === "p") store.pause(!store.isPaused);
      else if (key === "[") store.step(-1);
      else if (key === "]") store.step(1);
      else return;
      event.preventDefault();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [hasLetterKeys, panel, openPanel, navigate, sendMessage, acks, selected, store, breakBroker]);

  const { story, base } = store;
  const told =
    story === null || panel !== null || store.chapter !== null ? null : retell(story, store.play, store.events);
  // Until the chapter has its topic, the stage's button would act on the previous topic.
  const isOpening =
    chapter !== null &&
    (run === null ? store.topic !== lessonTopicName(chapter.id) : (run.whatIf?.home ?? run).chapter !== chapter);
  return (
    <div className="first" onClickCapture={dropRepeatedClick} data-feed={store.feed}>
      {tools(store)}
      {store.feed === "lost" ? (
        <div className="note is-red" role="alert">
          <strong>The event feed is down.</strong> This page shows nothing new until the feed is back. It reconnects
          automatically.{store.problem instanceof Error ? ` ${store.problem.message}` : ""}
        </div>
      ) : null}
      {base?.readOnly === true ? (
        <div className="note is-amber">
          <strong>This console is read-only,</strong> so it cannot send messages or break brokers. It shows what
          somebody does on the cluster's own console.{" "}
          <a href={`/tab/#/${chapter === null ? "" : `?chapter=${chapter.id}`}`}>Play with simulated brokers</a>
        </div>
      ) : null}
      {named !== null && chapter === null ? (
        <div className="note is-amber" role="alert">
          <strong>“{named.title}” cannot run in this page,</strong> because these brokers have no remote store. Run{" "}
          <code>holdfast up</code> on your computer, and choose the chapter in its console. <InstallLink />{" "}
          <Link to="/learn">Show all chapters</Link>
        </div>
      ) : null}
      {search.chapter !== undefined && named === null ? (
        <div className="note is-amber" role="alert">
          There is no chapter called “{search.chapter}”. <Link to="/learn">Show all chapters</Link>
        </div>
      ) : null}
      {story === null ? null : <RunningBrokers story={story} />}
      {panel !== null ? (
        <Suspense fallback={<Loading what="this part of the page" />}>
          <Detail
            store={store}
            value={value}
            onValue={setValue}
            acks={acks}
            onAcks={setAcks}
            sending={sending}
            answer={answer}
            errors={errors}
            onRun={() => void sendMessage(acks)}
            onFault={(verb, broker) => void breakBroker(verb, broker)}
            onMinInsync={(each) => void runAndReport(setMinInsync(each))}
            onLocationChange={go}
            selected={selected}
            onSelect={setSelected}
            predictions={predictions}
            onTogglePredictions={setPredicting}
            hasLetterKeys={hasLetterKeys}
            onLetterKeys={(on) => {
              setLetterKeys(on);
              savePreference("letters", on ? "on" : "off");
            }}
            onHelp={() => setHelp(true)}
            onChapter={playChapter}
            panel={panel}
            onPanel={openPanel}
            part={part}
            onPart={openPart}
          />
        </Suspense>
      ) : openError !== null ? (
        <NotOpened error={openError} />
      ) : isRestarting ? (
        <p className="note" role="status">
          The story starts over in a moment. First, the broker that you killed is starting again …
        </p>
      ) : story === null || base === null || isOpening ? (
        <>
          <ErrorNote error={errors.run} />
          {errors.run === undefined && store.feed !== "lost" ? (
            <Loading what={chapter !== null ? "the chapter" : `${topic}-${partition}`} />
          ) : null}
        </>
      ) : (
        <Stage
          store={store}
          story={story}
          base={base}
          message={value}
          onMessage={setValue}
          busy={sending ? "send" : isReading ? "read" : null}
          problem={Object.values(errors).map(describeError).join(" ")}
          board={<LiveBoard story={told} />}
          recap={told === null ? null : <Recap summary={summarize(told)} base={base} isKept={store.hasRead} />}
          onAction={(next) => void act(next)}
        />
      )}
      <nav
        className="fold"
        aria-label="More"
        onPointerEnter={() => void loadDetail()}
        onFocus={() => void loadDetail()}
      >
        <button
          type="button"
          className="quiet"
          aria-pressed={panel !== null && panel !== "lab"}
          onClick={() => openPanel("steps")}
        >
          What just happened <kbd className="wide">W</kbd>
        </button>
        <button type="button" className="quiet" aria-pressed={panel === "lab"} onClick={() => openPanel("lab")}>
          Experiment <kbd className="wide">E</kbd>
        </button>
        <Link to="/learn" className="quiet">
          All chapters <kbd className="wide">L</kbd>
        </Link>
        <button type="button" className="quiet wide" onClick={() => setHelp(true)}>
          All keys <kbd>?</kbd>
        </button>
      </nav>
      {help ? (
        <Dialog title="Keys" onClose={() => setHelp(false)}>
          <dl className="keylist">
            {KEYS.map(([key, what]) => (
              <div key={key}>
                <dt>
                  <kbd>{key}</kbd>
                </dt>
                <dd>{what}</dd>
              </div>
            ))}
          </dl>
        </Dialog>
      ) : null}
    </div>
  );
}

/**
 * Tracks the panel that is open in place of the stage and the element to scroll to. If `isLab` is
 * true, the panel with all controls is initially open.
 */
function usePanel(isLab: boolean) {
  const [shown, setShown] = useState<{ panel: Panel | null; part: string | null }>(() => {
    const linked = /^#[^/]/.test(location.hash) ? location.hash.slice(1) : null;
    const panel = linked === null ? null : panelContaining(linked, null);
    return panel === null ? { panel: isLab ? "lab" : null, part: null } : { panel, part: linked };
  });
  const { panel } = shown;
  const before = useRef(panel);
  useLayoutEffect(() => {
    if (before.current === panel) return;
    const isBack = panel === null;
    before.current = panel;
    scrollTo(0, 0);
    // The button that closed the panel no longer exists, so move the focus to the next action on
    // the stage.
    if (isBack) document.querySelector<HTMLElement>(".act .go")?.focus({ preventScroll: true });
  }, [panel]);
  const openPanel = useCallback((next: Panel | null) => setShown({ panel: next, part: null }), []);
  const openPart = useCallback(
    (part: string) => setShown((old) => ({ panel: panelContaining(part, old.panel) ?? old.panel, part })),
    [],
  );
  return { ...shown, openPanel, openPart };
}

/**
 * Returns whether the page's URL refers to something that only the panel with all controls shows.
 */
function needsLab({ topic, partition, cluster, predict }: Record<string, string | undefined>): boolean {
  return [topic, partition, cluster, predict].some((each) => each !== undefined);
}

const KEYS = [
  ["Enter", "the next action"],
  ["w", "what just happened"],
  ["e", "experiment, with the keys below"],
  ["l", "all chapters"],
  ["s", "send the message"],
  ["1 – 9", "choose an answer; in an experiment, select a broker"],
  ["k", "kill the selected broker"],
  ["r", "restart it"],
  ["p", "play the last scene again; in an experiment, pause the display"],
  ["[ and ]", "step through what happened"],
  ["Escape", "leave the message field, close a panel, or skip the slow motion"],
  ["?", "this list"],
] as const;

/** Only the static site has the docs. */
function InstallLink() {
  const { docs } = document.documentElement.dataset;
  return docs === undefined ? null : <a href={`${docs}guide/getting-started.html`}>Get Holdfast.</a>;
}

function NotLoaded() {
  return <ErrorNote error="This section could not be loaded because the server is not responding." />;
}
