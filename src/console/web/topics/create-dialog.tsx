import { useNavigate } from "@tanstack/react-router";
import { useState } from "react";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { DialogForm } from "../ui/parts";

const HOUR_MS = 3_600_000;
const RETENTIONS: readonly (readonly [name: string, ms: number | null])[] = [
  ["default", null],
  ["1 hour", HOUR_MS],
  ["1 day", 24 * HOUR_MS],
  ["7 days", 7 * 24 * HOUR_MS],
  ["30 days", 30 * 24 * HOUR_MS],
  ["forever", -1],
];

/**
 * Renders a dialog that creates a topic with its configs. If a config is invalid, the topic is not
 * created.
 */
export function CreateDialog({ onClose }: { onClose(): void }) {
  const navigate = useNavigate();
  const [name, setName] = useState("");
  const [partitions, setPartitions] = useState(3);
  const [replicas, setReplicas] = useState(3);
  const [cleanup, setCleanup] = useState("");
  const [retention, setRetention] = useState("");
  const [more, setMore] = useState("");
  const { configs, problem } = buildConfigs(cleanup, retention, more);
  const create = useChange(
    (send) => {
      if (problem !== null) throw new Error(problem);
      return send<{ name: string }>("/api/topics", { name, partitions, replicas, configs });
    },
    async () => {
      onClose();
      await navigate({ to: "/topics", search: { topic: name } });
    },
  );
  return (
    <DialogForm title="Create a topic" action="Create" work={create} onClose={onClose}>
      <label className="field">
        <span>Name</span>
        <input value={name} onChange={(event) => setName(event.target.value)} required />
      </label>
      <div className="field-row">
        <label className="field">
          <span>Partitions</span>
          <input
            type="number"
            min={1}
            max={10000}
            value={partitions}
            onChange={(event) => setPartitions(Number(event.target.value))}
          />
        </label>
        <label className="field">
          <span>Replicas</span>
          <input
            type="number"
            min={1}
            max={9}
            value={replicas}
            onChange={(event) => setReplicas(Number(event.target.value))}
          />
        </label>
      </div>
      <div className="field-row">
        <label className="field">
          <span>Cleanup policy</span>
          <select value={cleanup} onChange={(event) => setCleanup(event.target.value)}>
            <option value="">default</option>
            <option>delete</option>
            <option>compact</option>
            <option>compact,delete</option>
          </select>
        </label>
        <label className="field">
          <span>Keep records</span>
          <select value={retention} onChange={(event) => setRetention(event.target.value)}>
            {RETENTIONS.map(([label, ms]) => (
              <option key={label} value={ms ?? ""}>
                {label}
              </option>
            ))}
          </select>
        </label>
      </div>
      <label className="field">
        <span>Other configs (one per line)</span>
        <textarea
          rows={2}
          className="mono"
          value={more}
          onChange={(event) => setMore(event.target.value)}
          spellCheck={false}
          placeholder="min.insync.replicas=2"
        />
      </label>
      {name === "" ? null : (
        <Equivalent
          words={[
            ...["topic", "create", `${name}:${partitions}:${replicas}`],
            ...Object.entries(configs).flatMap(([key, value]) => ["--config", `${key}=${value}`]),
          ]}
        />
      )}
    </DialogForm>
  );
}

function buildConfigs(cleanup: string, retention: string, more: string) {
  const configs: Record<string, string> = {};
  if (cleanup !== "") configs["cleanup.policy"] = cleanup;
  if (retention !== "") configs["retention.ms"] = retention;
  for (const line of more.split("\n").map((each) => each.trim())) {
    if (line === "") continue;
    const at = line.indexOf("=");
    if (at < 1) return { configs, problem: `“${line}” is not NAME=VALUE.` };
    configs[line.slice(0, at).trim()] = line.slice(at + 1).trim();
  }
  return { configs, problem: null };
}
