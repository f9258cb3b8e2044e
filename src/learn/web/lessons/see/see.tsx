import { useEffect, useState, useSyncExternalStore } from "react";
import type { Mark, MomentRuns, Way } from "../../../../console/moments";
import { backend } from "../../../../console/web/ui/backend";
import { Loading } from "../../../../console/web/ui/parts";
import type { Step } from "../../../chapters/step";
import { notYet } from "../../../lessons/checks";
import { checkFirstCopy, FATES, ROWS, type RowId, SEE_STEPS, SENT_ONCE, stationText } from "../../../lessons/see";
import { Problem, QuietButton, StepActions, StepText } from "../../parts/step";
import { Table } from "../../parts/table";
import { Proof } from "../proof";
import { Bar, Phases } from "./bar";
import { Logs } from "./logs";
import { FateIcon, Legend } from "./signs";
import { type TrialResults, Trials } from "./trials";
import "../../styles/see.css";

/**
 * Seed of the first simulated cluster. It is fixed so that every learner starts with the same
 * message path.
 */
const SEED = 1;
/** Time for which each event is highlighted while the path is played, in ms. */
const PLAY_MS = 600;

export function Page() {
  const { moments } = backend;
  // The lesson needs simulated brokers. If there are none, the enclosing page says where to find
  // them.
  return moments === null ? null : <See moments={moments} />;
}

interface SelectedEvent {
  readonly row: RowId;
  readonly index: number;
}

/** Renders the lesson in which the learner kills the leader at each event on a message's path. */
function See({ moments }: { moments: MomentRuns }) {
  const [trials] = useState(() => new Trials(moments, SEED));
  const results = useSyncExternalStore(trials.subscribe, trials.getResults);
  const [step, setStep] = useState(0);
  const [chosen, setChosen] = useState<SelectedEvent>({ row: "whole", index: 0 });
  const [isPlaying, setPlaying] = useState(false);
  const { way, deaths, runningRow, problem } = results;
  const last = (way?.marks.length ?? 1) - 1;
  useEffect(() => () => trials.stop(), [trials]);
  useEffect(() => {
    if (!isPlaying) return undefined;
    const timer = setTimeout(() => {
      if (chosen.index >= last) setPlaying(false);
      else setChosen({ row: "whole", index: chosen.index + 1 });
    }, PLAY_MS);
    return () => clearTimeout(timer);
  }, [isPlaying, chosen, last]);

  if (way === null) {
    return problem === "" ? <Loading what="a message's path" /> : <Problem problem={problem} />;
  }
  const { leader } = way;
  const withLeader = (text = ""): string => text.replaceAll("{leader}", String(leader));
  const currentStep = SEE_STEPS[step];
  const rows = (Object.keys(ROWS) as RowId[]).filter(
    (id) => id === "whole" || id === currentStep?.row || deaths[id].length > 0,
  );
  const describeEvent = (row: RowId, index: number): string => {
    const death = deaths[row][index];
    if (death != null) return `Moment ${index + 1}: ${FATES[death.fate]}.`;
    if (row === "whole") return `Moment ${index + 1}: ${stationText(way.marks[index], leader)}.`;
    return `Moment ${index + 1}: not tried yet.`;
  };
  const choose = (row: RowId, index: number): void => {
    setPlaying(false);
    setChosen({ row, index });
  };
  const press = (row: RowId, index: number): void => {
    choose(row, index);
    // In the first step, the learner can only look at the path.
    if (step > 0) void trials.kill(row, index);
  };
  const tryAll = async (row: RowId): Promise<void> => {
    await trials.tryAll(row);
    // Select the first event at which killing the leader loses an acknowledged message.
    const lost = trials.results.deaths[row].findIndex((each) => each?.fate === "lost");
    setChosen(({ index }) => ({ row, index: lost < 0 ? index : lost }));
  };
  const checked = isPlaying ? notYet("") : checkFirstCopy(way, chosen.index);
  const next = nextAction({ step, results, chosen, isPlaying, isFound: checked.isDone, last });
  const act = (): void => {
    switch (next.do) {
      case "play":
        if (chosen.index >= last) setChosen({ row: "whole", index: 0 });
        setPlaying(true);
        break;
      case "stop":
        setPlaying(false);
        trials.stop();
        break;
      case "kill":
        void trials.kill(chosen.row, chosen.index);
        break;
      case "try":
        void tryAll(next.row);
        break;
      case "next":
        setPlaying(false);
        setStep(step + 1);
        break;
      default:
        trials.startOver();
        setStep(0);
        setChosen({ row: "whole", index: 0 });
    }
  };
  const death = deaths[chosen.row][chosen.index] ?? null;
  const had = way.marks[chosen.index].had;
  const survivors = way.brokers.filter((id) => id !== leader);
  const isKept = death !== null && (death.fate === "kept" || death.fate === "unpromised");
  return (
    <>
      <div className="say">
        <StepText
          heading={withLeader(
            currentStep?.heading ?? "With acks=all, a message is replicated before it is acknowledged.",
          )}
          text={withLeader(currentStep?.text ?? summarizeTrials(results))}
        />
        <StepActions label={next.label} tone={next.colour} showsKey onPress={act}>
          {currentStep !== undefined && next.do !== "next" && next.do !== "stop" ? (
            <QuietButton label="Skip this" onPress={() => setStep(step + 1)} />
          ) : null}
          {currentStep === undefined && deaths.mended.length === 0 ? (
            <QuietButton label="Try acks=1 on a healthy network" onPress={() => void tryAll("mended")} />
          ) : null}
        </StepActions>
        <RunCount results={results} us={way.marks[chosen.index].us} />
      </div>
      <Problem problem={problem} />
      <div className="runs">
        {rows.map((id) => (
          <div key={id}>
            <Bar
              name={withLeader(ROWS[id].name)}
              says={ROWS[id].says}
              way={way}
              deaths={deaths[id]}
              chosen={chosen.row === id ? chosen.index : null}
              describeEvent={(index) => describeEvent(id, index)}
              onChoose={(index) => choose(id, index)}
              onPress={(index) => press(id, index)}
            />
            {id === "whole" ? <Phases way={way} /> : null}
            {chosen.row === id ? (
              <div className="pick">
                <p role={isPlaying || runningRow !== null ? undefined : "status"}>
                  {death === null ? null : <FateIcon fate={death.fate} />}
                  <b>{describeEvent(id, chosen.index)}</b>
                  {death === null && id === "whole" ? <EventName mark={way.marks[chosen.index]} /> : null}
                </p>
                <Logs
                  brokers={way.brokers}
                  had={
                    death === null
                      ? id === "whole"
                        ? had
                        : []
                      : [...death.had.slice(0, 1), ...(isKept ? survivors : [])]
                  }
                  leader={death?.leader ?? leader}
                  dead={death === null ? -1 : leader}
                />
              </div>
            ) : null}
          </div>
        ))}
        {step === 0 ? <Proof checked={checked} /> : <Legend />}
        <p className="muted">{SENT_ONCE}</p>
      </div>
      <OutcomeTable way={way} rows={rows} withLeader={withLeader} results={results} />
    </>
  );
}

interface NextAction {
  readonly do: "play" | "stop" | "kill" | "try" | "next" | "again";
  readonly label: Step["button"];
  readonly colour: "" | "red" | "wait";
  readonly row: RowId;
}

/** Returns the next action, so that pressing Enter repeatedly advances through the whole lesson. */
function nextAction(at: {
  step: number;
  results: TrialResults;
  chosen: SelectedEvent;
  isPlaying: boolean;
  /** Whether the chosen event is the one that the first step asks for. */
  isFound: boolean;
  last: number;
}): NextAction {
  const { step, results, chosen, isPlaying, isFound, last } = at;
  const { deaths, runningRow } = results;
  const now = SEE_STEPS[step];
  const row = now?.row ?? "whole";
  if (isPlaying || runningRow !== null) return { do: "stop", label: "Stop", colour: "wait", row };
  if (now === undefined) return { do: "again", label: "Start over", colour: "", row };
  const next: NextAction = { do: "next", label: "Next", colour: "", row };
  if (now.row !== null) {
    const count = deaths[now.row].filter((each) => each != null).length;
    if (count > last) return next;
    return { do: "try", label: now.button, colour: "red", row };
  }
  if (step === 0) return isFound || chosen.index >= last ? next : { do: "play", label: now.button, colour: "", row };
  return deaths[chosen.row][chosen.index] == null ? { do: "kill", label: now.button, colour: "red", row } : next;
}

/** Summarizes what the learner has tried and what has happened. */
function summarizeTrials({ deaths, runs }: TrialResults): string {
  const lost = Object.values(deaths)
    .flat()
    .filter((death) => death?.fate === "lost").length;
  const intactText = deaths.mended.some((death) => death != null)
    ? " On a healthy network, the followers got their copies before the acknowledgement arrived. So acks=1 loses messages rarely, but it can."
    : "";
  if (runs === 0) return "You have not killed a broker yet.";
  const lossText =
    lost === 0
      ? "No acknowledged message was lost."
      : `In ${lost} of these runs an acknowledged message was lost, always with acks=1.`;
  return `You killed the leader ${runs === 1 ? "once" : `${runs} times`}. ${lossText}${intactText}`;
}

function RunCount({ results: { runs, ms }, us }: { results: TrialResults; us: number }) {
  return (
    <p className="clock" aria-hidden="true">
      {runs === 0 ? (
        <>
          <strong>{(us / 1000).toFixed(2)} ms</strong>after sending, in simulated time
        </>
      ) : (
        <>
          <strong>
            {runs} {runs === 1 ? "run" : "runs"}
          </strong>
          of real broker code{ms === 0 ? "" : `, computed in ${(ms / 1000).toFixed(1)} s`}
        </>
      )}
    </p>
  );
}

/** Shows the technical name of an event. */
function EventName({ mark: { kind, broker } }: { mark: Mark }) {
  return broker < 0 ? null : <code className="wide muted">{kind}</code>;
}

interface TableProps {
  readonly way: Way;
  readonly rows: readonly RowId[];
  withLeader(text: string): string;
  readonly results: TrialResults;
}

/** Renders the contents of the bars as a table for screen readers. */
function OutcomeTable({ way, rows, withLeader, results: { deaths } }: TableProps) {
  return (
    <Table
      className="visually-hidden"
      caption={`What happens to the message when broker ${way.leader} is killed`}
      columns={["Moment", ...rows.map((id) => withLeader(ROWS[id].name))]}
      rows={way.marks.map((mark, index) => [
        `${index + 1}: ${stationText(mark, way.leader)}`,
        ...rows.map((id) => deaths[id][index]).map((death) => (death == null ? "not tried" : FATES[death.fate])),
      ])}
    />
  );
}
