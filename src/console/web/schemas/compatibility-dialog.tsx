import { useState } from "react";
import { COMPATIBILITY_LEVELS } from "../../../schemas/levels";
import { useChange } from "../ui/change";
import { EquivalentRequest } from "../ui/equivalent";
import { DialogForm } from "../ui/parts";

/** Renders a dialog that sets a subject's compatibility level. */
export function CompatibilityDialog({
  subject,
  current,
  onClose,
}: {
  subject: string;
  current: string;
  onClose(): void;
}) {
  const [level, setLevel] = useState(COMPATIBILITY_LEVELS.includes(current) ? current : "BACKWARD");
  const work = useChange(
    (send) => send(`/api/subjects/${encodeURIComponent(subject)}/compatibility`, { level }),
    onClose,
  );
  return (
    <DialogForm title={`Compatibility of ${subject}`} action="Set the level" work={work} onClose={onClose}>
      <label className="field">
        <span>Level</span>
        <select value={level} onChange={({ target }) => setLevel(target.value)}>
          {COMPATIBILITY_LEVELS.map((each) => (
            <option key={each}>{each}</option>
          ))}
        </select>
      </label>
      <p role="status">{explainLevel(level)} Existing versions are not checked again.</p>
      <EquivalentRequest
        service="schemaRegistry"
        method="PUT"
        path={`/config/${encodeURIComponent(subject)}`}
        body={{ compatibility: level }}
      />
    </DialogForm>
  );
}

function explainLevel(level: string): string {
  if (level === "NONE") return "Any new version is accepted, even one that breaks consumers.";
  const earlier = level.endsWith("_TRANSITIVE") ? "any earlier version" : "the previous version";
  const backward = `Consumers with a new version must be able to read records written with ${earlier}.`;
  const forward = `Consumers with ${earlier} must be able to read records written with a new version.`;
  return level.startsWith("BACKWARD") ? backward : level.startsWith("FORWARD") ? forward : `${backward} ${forward}`;
}
