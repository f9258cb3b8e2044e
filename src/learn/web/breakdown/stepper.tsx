import type { BoardView } from "../../story/summary";

const LIGHTS = { dark: "not yet", lit: "happened", amber: "happened, with weaker guarantees", red: "failed" };

/**
 * Shows the seven stations on a message's path. A station is highlighted once its event has
 * occurred.
 */
export function Stepper({ story }: { story: BoardView }) {
  return (
    <section aria-label="Process flow" className="stepper">
      <Stations story={story} />
      <p className="caption">
        The client sends its message to one broker, the leader. The other brokers copy it from there. If a broker fails,
        the others still have the message, so a client can still read it.
      </p>
    </section>
  );
}

export function Stations({ story }: { story: BoardView }) {
  return (
    <ol>
      {story.stations.map((station, index) => (
        <li key={station.title} className={`is-${station.light}`} data-station={index + 1} data-light={station.light}>
          <span className="dot" key={station.seq}>
            {station.light === "lit"
              ? "✓"
              : station.light === "red"
                ? "✕"
                : station.light === "amber"
                  ? "!"
                  : index + 1}
          </span>
          <span className="station-title">{station.title}</span>
          <span className="station-note">
            {station.light === "dark" ? (
              <span className="visually-hidden">{LIGHTS.dark}</span>
            ) : (
              <>
                {station.note} {station.seq === 0 ? null : <a href={`#event-${station.seq}`}>#{station.seq}</a>}
              </>
            )}
          </span>
        </li>
      ))}
    </ol>
  );
}
