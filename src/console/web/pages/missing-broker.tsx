import type { ProcessChange } from "../../shapes";
import { backend } from "../ui/backend";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { BrokerTag, clockTime, counted, ErrorNote } from "../ui/parts";
import { useStatus } from "../ui/status";
import { BrokerHistory } from "./broker-history";

interface MissingBrokerProps {
  readonly id: number;
  /** Number of replicas that are assigned to the broker; undefined if unknown. */
  readonly replicas: number | undefined;
  /** History of the broker's process; undefined if another program runs it. */
  readonly history: readonly ProcessChange[] | undefined;
}

/** Renders the card of a broker that is not in the cluster, with the cause and the remedy. */
export function MissingBroker({ id, replicas, history }: MissingBrokerProps) {
  const status = useStatus().data;
  const heal = useChange((send) => send("/api/fault", { verb: "heal", broker: id }));
  const [last] = history ?? [];
  return (
    <section className="card is-down" aria-label={`Broker ${id}`} data-broker={id}>
      <header>
        <h2>
          <BrokerTag id={id} />
        </h2>
        <b className="bad small">✕ not in the cluster</b>
      </header>
      <p>
        {describeCause(last)} {replicas ? `It holds ${counted(replicas, "replica")}.` : ""}
      </p>
      {last === undefined ? (
        <p className="small muted">
          Check the broker's log and its connection to the controllers, then start it on its machine.
        </p>
      ) : (
        <>
          <p>
            <button
              type="button"
              className="primary"
              disabled={status?.noFaults !== null || heal.isPending}
              onClick={() => heal.start()}
            >
              {{ paused: "Resume", running: "Reconnect" }[last.state] ?? "Start"} broker {id}
            </button>
          </p>
          {backend.isInPage || status?.inProcess ? null : <Equivalent words={["fault", "heal", String(id)]} />}
          <ErrorNote error={heal.error} />
        </>
      )}
      {history === undefined ? null : <BrokerHistory id={id} history={history} />}
    </section>
  );
}

function describeCause(last: ProcessChange | undefined): string {
  if (last === undefined) return "The controller has fenced it: it has stopped, or cannot reach the controller.";
  if (last.state === "running") return "Its process is running, but is still starting or cannot reach the controller.";
  if (last.state === "paused") return `Its process was paused at ${clockTime(last.at)}.`;
  return `Its process ended at ${clockTime(last.at)}${last.cause === "" ? "" : ` (${last.cause})`}.`;
}
