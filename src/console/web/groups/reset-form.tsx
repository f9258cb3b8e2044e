import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import type { Reading } from "../../shapes";
import { partitionName } from "../../why-lag";
import { command } from "../ui/api";
import { Equivalent } from "../ui/equivalent";
import { counted, ErrorNote, FieldError, findFieldError } from "../ui/parts";
import type { Group } from "./group";

/** Value of the option for all partitions. No partition can have this name. */
const ALL = "";

interface Plan {
  readonly plan: readonly (Pick<Reading, "topic" | "partition" | "committed"> & { readonly target: number })[];
  readonly done: boolean;
}

/**
 * Renders a form that previews and then resets the group's committed offsets in one or all
 * partitions.
 */
export function ResetForm({ group, readOnly }: { group: Group; readOnly: boolean }) {
  const [chosen, setChosen] = useState(ALL);
  const [to, setTo] = useState("earliest");
  const [value, setValue] = useState("0");
  const found = group.partitions.find((each) => partitionName(each) === chosen);
  const reset = useMutation({
    mutationFn: (dryRun: boolean) => {
      const number = to === "time" ? new Date(value).getTime() : Number(value);
      const only = found === undefined ? null : { topic: found.topic, partition: found.partition };
      return command<Plan>(`/api/groups/${encodeURIComponent(group.group)}/reset`, { to, value: number, dryRun, only });
    },
  });
  const takesValue = to === "offset" || to === "shift" || to === "time";
  const valueError = findFieldError(reset.error, "value");
  return (
    <section className="card" aria-label="Reset offsets">
      <header>
        <h2>Reset offsets</h2>
        {readOnly ? <span className="tag">this console is read-only</span> : null}
        {group.members.length > 0 ? <span className="tag warn">stop the members first</span> : null}
      </header>
      <div className="field-row">
        <label className="field">
          <span>Of</span>
          <select
            value={chosen}
            onChange={(event) => {
              setChosen(event.target.value);
              reset.reset();
            }}
          >
            <option value={ALL}>all partitions</option>
            {group.partitions.map((each) => (
              <option key={partitionName(each)} value={partitionName(each)}>
                {partitionName(each)}
              </option>
            ))}
          </select>
        </label>
        <label className="field">
          <span>To</span>
          <select
            value={to}
            onChange={(event) => {
              setTo(event.target.value);
              setValue(event.target.value === "time" ? "" : "0");
              reset.reset();
            }}
          >
            <option value="earliest">the earliest</option>
            <option value="latest">the latest</option>
            <option value="offset">an offset</option>
            <option value="shift">a shift</option>
            <option value="time">a time</option>
          </select>
        </label>
        {takesValue ? (
          <label className="field">
            <span>{to === "shift" ? "By (may be negative)" : to === "time" ? "At or after" : "Offset"}</span>
            <input
              type={to === "time" ? "datetime-local" : "number"}
              value={value}
              aria-invalid={valueError !== null}
              aria-describedby="reset-error"
              onChange={(event) => {
                setValue(event.target.value);
                // The displayed result belongs to the previous value, so remove it.
                reset.reset();
              }}
            />
            <FieldError id="reset-error" error={valueError} />
          </label>
        ) : null}
        <button type="button" disabled={readOnly} onClick={() => reset.mutate(true)}>
          Dry run
        </button>
        <button
          type="button"
          className="danger"
          disabled={reset.data === undefined || reset.data.done}
          onClick={() => reset.mutate(false)}
        >
          Reset
        </button>
      </div>
      <ErrorNote error={valueError === null ? reset.error : null} />
      {reset.data === undefined ? null : (
        <>
          <p role="status" className="after-form">
            {reset.data.done ? "Done." : "Nothing has changed yet."} {describeEffect(reset.data)}
          </p>
          <ul className="plan">
            {reset.data.plan.map((each) => (
              <li key={`${each.topic}-${each.partition}`} className="mono">
                {each.topic}-{each.partition}: {each.committed} → {each.target}
              </li>
            ))}
          </ul>
          <Equivalent
            words={[
              ...["group", "reset", group.group],
              ...(found === undefined ? ["--all-topics"] : ["--topic", `${found.topic}:${found.partition}`]),
              ...targetOptions(to, value),
            ]}
          />
        </>
      )}
    </section>
  );
}

/** Says how many records the group will read again or skip. Some offsets may have no record. */
function describeEffect({ plan }: Plan): string {
  const sum = (sign: number): number =>
    plan.reduce((all, each) => all + Math.max(0, sign * (each.committed - each.target)), 0);
  const [again, skipped] = [sum(1), sum(-1)];
  const effects = [
    again === 0 ? "" : `read about ${counted(again, "record")} again`,
    skipped === 0 ? "" : `skip about ${counted(skipped, "record")}`,
  ].filter((effect) => effect !== "");
  return effects.length === 0 ? "No offset moves." : `The group will ${effects.join(" and ")}.`;
}

/** Returns the `holdfast group reset` options for the form's target. */
function targetOptions(to: string, value: string): string[] {
  if (to === "time") return ["--to-datetime", new Date(value).toISOString()];
  if (to === "offset" || to === "shift") return [to === "shift" ? "--shift-by" : "--to-offset", String(Number(value))];
  return [`--to-${to}`];
}
