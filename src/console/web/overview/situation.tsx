import type { ReactNode } from "react";
import { describeIncident, findIncidents, type Incident } from "../../../admin/health/incidents";
import { mergeBrokers, OUTAGES } from "../../../admin/health/summary";
import { abilitiesOf, areAllStopped, isOutage } from "../../outage";
import type { HealthFinding, Process, Status } from "../../shapes";
import { useChange } from "../ui/change";
import { ErrorNote, withCode } from "../ui/parts";

/** One thing that is wrong, as Overview tells it. */
export interface Trouble {
  readonly id: string;
  readonly headline: string;
  readonly cause: string;
  readonly effects: readonly string[];
  readonly next: ReactNode;
}

const MARKS = { yes: "✓", partly: "!", no: "✕", unknown: "?" } as const;

/** Returns what is wrong with the cluster, the gravest first. */
export function findTroubles(report: Status): Trouble[] {
  if (report.status === null) return [silence(report)];
  return findIncidents(report.status.findings).map((each) => ofIncident(each, report));
}

function silence({ problem, processes }: Status): Trouble {
  const areStopped = areAllStopped({ processes });
  return {
    id: "silence",
    headline: areStopped ? "All brokers are down" : "No broker responds",
    cause: problem,
    effects: [],
    next: areStopped
      ? "Start all brokers. A partition may wait for its last replica."
      : "Start the brokers. If they are running, check the network and this console's login.",
  };
}

function ofIncident(incident: Incident, { processes }: Status): Trouble {
  const { causes, effects } = incident;
  const { headline, next } = describeIncident(incident);
  const areStopped = causes.every(
    ({ cause, node }) =>
      cause === "broker-missing" && processes.some(({ broker, state }) => broker === node && state !== "running"),
  );
  return {
    id: causes[0].cause,
    headline,
    cause: mergeBrokers(causes).join(" "),
    // Partitions that merely lack a replica are not worth a line beside worse effects.
    effects: effects.filter(({ cause }, at) => at === 0 || cause !== "under-replicated").map(shortEffect),
    next: areStopped
      ? `Bring the ${causes.length === 1 ? "broker" : "brokers"} back, and stop no other.`
      : withCode(next),
  };
}

/** Leaves out the partitions' names and the advice, which have their own places on the page. */
function shortEffect({ cause, message }: HealthFinding): string {
  if (cause === "no-controller") return message.replace(/\. .*/, ".");
  return OUTAGES.includes(cause) ? message.replace(/(:|, because) .*/, ".") : message;
}

/** Answers the three questions about a cluster in trouble. */
export function Situation({ report, troubles }: { report: Status; troubles: readonly Trouble[] }) {
  const { status, processes, noFaults } = report;
  const stopped = processes.filter(({ state }) => state !== "running");
  return (
    <div className={isOutage(status) ? "situation is-outage" : "situation"}>
      <Answer question="What broke">
        {troubles.map(({ id, cause, effects }) => (
          <li key={id}>
            <strong>{withCode(cause)}</strong>
            {effects.map((effect) => (
              <p key={effect} className="effect">
                {withCode(effect)}
              </p>
            ))}
          </li>
        ))}
      </Answer>
      <Answer question="What clients can do">
        {abilitiesOf(report).map(({ works, text }) => (
          <li key={text} data-works={works}>
            <b aria-hidden="true">{MARKS[works]}</b>
            <span>{withCode(text)}</span>
          </li>
        ))}
      </Answer>
      <Answer question="What to do next">
        {troubles.map(({ id, next }) => (
          <li key={id}>{next}</li>
        ))}
        {noFaults === null && stopped.length > 0 ? <StartBrokers stopped={stopped} /> : null}
      </Answer>
    </div>
  );
}

function Answer({ question, children }: { question: string; children: ReactNode }) {
  return (
    <section aria-label={question}>
      <h2>{question}</h2>
      <ul>{children}</ul>
    </section>
  );
}

function StartBrokers({ stopped }: { stopped: readonly Process[] }) {
  const start = useChange((send) =>
    Promise.all(stopped.map(({ broker }) => send("/api/fault", { verb: "heal", broker }))),
  );
  const verb = stopped.every(({ state }) => state === "paused") ? "Resume" : "Start";
  const which = stopped.length === 1 ? `broker ${stopped[0].broker}` : `${stopped.length} brokers`;
  return (
    <li>
      <button type="button" className="primary" aria-disabled={start.isPending} onClick={() => start.start()}>
        {start.isPending ? "Working …" : `${verb} ${which}`}
      </button>
      <ErrorNote error={start.error} />
    </li>
  );
}
