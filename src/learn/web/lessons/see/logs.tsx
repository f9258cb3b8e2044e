import { colourClass } from "../../../../console/web/ui/theme";
import { brokerShape, Icon } from "../../parts/icons";

interface LogsProps {
  readonly brokers: readonly number[];
  readonly had: readonly number[];
  /** Id of the current leader. At the end of a run, this is the new leader. */
  readonly leader: number;
  /** Id of the broker that was killed; −1 if there is none. */
  readonly dead: number;
}

/** Shows which brokers have the message in their logs. */
export function Logs({ brokers, had, leader, dead }: LogsProps) {
  return (
    <ul className="logs" aria-label="Who has it">
      {brokers.map((id) => {
        const isDead = id === dead;
        const has = had.includes(id);
        return (
          <li key={id} className={`${colourClass(id)} ${isDead ? "dead" : id === leader ? "leads" : ""}`}>
            <span className="k">
              <Icon name={isDead ? "cross" : brokerShape(id)} />
            </span>
            <b>Broker {id}</b>
            <span className="job">{isDead ? "killed" : id === leader ? (dead < 0 ? "leads" : "leads now") : ""}</span>
            {has ? (
              <span className={isDead ? "tile disk" : "tile"}>
                <span>Hello!</span>
              </span>
            ) : (
              <span className="slot">{dead < 0 ? "not yet" : "nothing"}</span>
            )}
          </li>
        );
      })}
    </ul>
  );
}
