import { useNavigate, useSearch } from "@tanstack/react-router";
import type { ConfigEntry } from "../../shapes";
import { ConfigLine } from "./config-line";
import { counted } from "./parts";

/** Values of `ConfigEntry.source`. */
const SOURCES: Readonly<Record<number, string>> = {
  1: "set for this topic",
  2: "set for this broker (dynamic)",
  3: "set for all brokers (dynamic)",
  4: "set in the config file",
  8: "set for this group",
};
export const OWN_SOURCE = { topic: 1, broker: 2, group: 8 } as const;
/** Maximum number of configs with default values that are listed without being requested. */
const MAX_DEFAULTS = 60;

interface ConfigListProps {
  readonly title: string;
  readonly type: keyof typeof OWN_SOURCE;
  readonly name: string;
  readonly entries: readonly ConfigEntry[];
  readonly readOnly: boolean;
}

/** Lists the configs of a topic, broker or group, beginning with those that have been changed. */
export function ConfigList({ title, type, name, entries, readOnly }: ConfigListProps) {
  const { q = "", all } = useSearch({ strict: false });
  const navigate = useNavigate();
  const set = (change: { q?: string; all?: string }): void =>
    void navigate({ to: ".", search: (old) => ({ ...old, ...change }), replace: true, resetScroll: false });
  const rank = ({ source }: ConfigEntry): number =>
    source === OWN_SOURCE[type] ? 0 : source in SOURCES ? source : Number.MAX_SAFE_INTEGER;
  const found = entries.filter((entry) => entry.name.includes(q.toLowerCase())).sort((a, b) => rank(a) - rank(b));
  const changed = found.filter(({ source }) => source in SOURCES);
  const defaults = found.length - changed.length;
  const isCollapsed = defaults > MAX_DEFAULTS && all === undefined;
  return (
    <>
      <header>
        <h2>{title}</h2>
        <label className="field">
          <span className="visually-hidden">Find a config</span>
          <input
            type="search"
            placeholder="Find"
            value={q}
            onChange={({ target }) => set({ q: target.value || undefined })}
          />
        </label>
        <span className="tag">
          {changed.length} changed, {counted(defaults, "default")}
        </span>
      </header>
      {found.length === 0 ? <p className="muted">No config has {q} in its name.</p> : null}
      <ul className="configs">
        {(isCollapsed ? changed : found).map((entry) => (
          <ConfigLine
            key={entry.name}
            entry={entry}
            isOwn={entry.source === OWN_SOURCE[type]}
            readOnly={readOnly}
            resource={`${type}/${name}`}
            path={`/api/${type}s/${encodeURIComponent(name)}/config`}
            source={SOURCES[entry.source]}
          />
        ))}
      </ul>
      {defaults <= MAX_DEFAULTS ? null : (
        <button
          type="button"
          aria-expanded={!isCollapsed}
          onClick={() => set({ all: isCollapsed ? "yes" : undefined })}
        >
          {isCollapsed ? "Show" : "Hide"} the {counted(defaults, "default")}
        </button>
      )}
    </>
  );
}
