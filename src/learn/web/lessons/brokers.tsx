import { useChange } from "../../../console/web/ui/change";
import { ErrorNote } from "../../../console/web/ui/parts";
import type { StoryStore } from "../engine/store";
import { BrokerMark } from "../parts/icons";

/** Shows a topic's leader and the state of each broker, with buttons to kill and restart them. */
export function Brokers({ store }: { store: StoryStore }) {
  const { story, base } = store;
  const { error, start } = useChange((send, fault: { verb: string; broker: number }) =>
    store.command("/api/fault", fault, send),
  );
  if (story === null || base === null) return null;
  return (
    <section className="brokers" aria-label="Brokers">
      <ul>
        {story.replicaBrokers.map((lane) => {
          const { id } = lane;
          const isUp = story.isUp(lane);
          const role = !isUp
            ? "down"
            : id === story.leader
              ? "leader"
              : story.isr.includes(id)
                ? "follower"
                : "running";
          return (
            <li key={id} className={isUp ? "" : "is-dead"}>
              <BrokerMark id={id} isUp={isUp} />
              <span>
                <b>Broker {id}</b> <span className="muted">{role}</span>
              </span>
              {base.noFaults === null && !base.readOnly ? (
                <button
                  type="button"
                  className={isUp ? "quiet bad" : "quiet"}
                  onClick={() => start({ verb: isUp ? "kill" : "restart", broker: id })}
                >
                  {isUp ? "Kill" : "Start"} <span className="visually-hidden">broker {id}</span>
                </button>
              ) : null}
            </li>
          );
        })}
      </ul>
      {base.source === "events" ? null : (
        <p className="muted">These brokers publish no events, so a step may not notice what you did.</p>
      )}
      {base.noFaults === null ? null : <p className="muted">{base.noFaults}</p>}
      <ErrorNote error={error} />
    </section>
  );
}
