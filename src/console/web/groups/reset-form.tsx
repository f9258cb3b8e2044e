import { useState } from "react";
import { formatOffsets, type SavedOffset } from "../../../admin/groups/offsets-file";
import type { Reading } from "../../shapes";
import { partitionName } from "../../why-lag";
import { useAction } from "../ui/act";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { counted, ErrorNote, FieldError, findFieldError } from "../ui/parts";
import { saveFile } from "../ui/save-file";
import { readTextFile } from "../ui/text-file";
import type { Group } from "./group";

/** Value of the option for all partitions. No partition can have this name. */
const ALL = "";

/** The field of each target that takes a value. */
const FIELDS: Readonly<Record<string, { label: string; type: string } | undefined>> = {
  offset: { label: "Offset", type: "number" },
  shift: { label: "By (may be negative)", type: "number" },
  time: { label: "At or after", type: "datetime-local" },
  group: { label: "Group", type: "text" },
  file: { label: "File", type: "file" },
};

interface Plan {
  readonly plan: readonly (Pick<Reading, "topic" | "partition" | "committed"> & {
    readonly target: number;
    readonly isNew?: true;
  })[];
  readonly done: boolean;
  readonly notes?: readonly string[];
}

/** Renders a form that exports the group's committed offsets, or previews and then resets them. */
export function ResetForm({ group, readOnly }: { group: Group; readOnly: boolean }) {
  const [chosen, setChosen] = useState(ALL);
  const [to, setTo] = useState("earliest");
  const [value, setValue] = useState("0");
  const [file, setFile] = useState<File | undefined>();
  const scopes = new Map<string, { topic: string; partition?: number }>([
    ...group.partitions.map(({ topic }) => [`topic ${topic}`, { topic }] as const),
    ...group.partitions.map((each) => [partitionName(each), { topic: each.topic, partition: each.partition }] as const),
  ]);
  const only = scopes.get(chosen);
  const path = `/api/groups/${encodeURIComponent(group.group)}`;
  const reset = useChange(async (send, dryRun: boolean) =>
    send<Plan>(`${path}/reset`, { to, value: await requestValue(to, value, file), dryRun, only }),
  );
  const save = useAction();
  const exportOffsets = async (): Promise<void> =>
    saveFile(`${group.group}.csv`, "text/csv", formatOffsets(await ask<SavedOffset[]>(`${path}/offsets`)));
  const field = FIELDS[to];
  const valueError = findFieldError(reset.error, "value");
  return (
    <section className="card" aria-label="Reset offsets">
      <header>
        <h2>Reset offsets</h2>
        {readOnly ? <span className="tag">this console is read-only</span> : null}
        {group.members.length > 0 ? <span className="tag warn">stop the members first</span> : null}
        <button type="button" onClick={() => void save.act(exportOffsets)}>
          Export offsets
        </button>
      </header>
      <ErrorNote error={save.error} />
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
            {[...scopes.keys()].map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        <label className="field">
          <span>To</span>
          <select
            value={to}
            onChange={(event) => {
              setTo(event.target.value);
              setValue(FIELDS[event.target.value]?.type === "number" ? "0" : "");
              setFile(undefined);
              reset.reset();
            }}
          >
            <option value="earliest">the earliest</option>
            <option value="latest">the latest</option>
            <option value="offset">an offset</option>
            <option value="shift">a shift</option>
            <option value="time">a time</option>
            <option value="group">another group's offsets</option>
            <option value="file">the offsets in a file</option>
          </select>
        </label>
        {field ? (
          <label className="field">
            <span>{field.label}</span>
            <input
              key={to}
              type={field.type}
              value={to === "file" ? undefined : value}
              aria-invalid={valueError !== null}
              aria-describedby="reset-error"
              onChange={(event) => {
                setValue(event.target.value);
                setFile(event.target.files?.[0]);
                // The displayed result belongs to the previous value, so remove it.
                reset.reset();
              }}
            />
            <FieldError id="reset-error" error={valueError} />
          </label>
        ) : null}
        <button type="button" disabled={readOnly} onClick={() => reset.start(true)}>
          Dry run
        </button>
        <button
          type="button"
          className="danger"
          disabled={reset.data === undefined || reset.data.done}
          onClick={() => reset.start(false)}
        >
          Reset
        </button>
      </div>
      <ErrorNote error={valueError === null ? reset.error : null} />
      {reset.data === undefined ? null : (
        <>
          <p role="status" className="after-form">
            {reset.data.done ? "Done." : "Nothing has changed yet."} {describeEffect(reset.data)}{" "}
            {reset.data.notes?.join(" ")}
          </p>
          <ul className="plan">
            {reset.data.plan.map((each) => (
              <li key={`${each.topic}-${each.partition}`} className="mono">
                {each.topic}-{each.partition}: {each.committed} → {each.target}
              </li>
            ))}
          </ul>
          {reset.data.done ? <UndoReset path={path} plan={reset.data.plan} /> : null}
          <Equivalent
            words={[
              ...["group", "reset", group.group],
              ...(only === undefined
                ? ["--all-topics"]
                : ["--topic", [only.topic, only.partition ?? []].flat().join(":")]),
              ...targetOptions(to, file?.name ?? value),
            ]}
          />
        </>
      )}
    </section>
  );
}

/** Offers to commit the offsets that the group had before a reset. */
function UndoReset({ path, plan }: { path: string } & Pick<Plan, "plan">) {
  const before = plan
    .filter(({ isNew }) => !isNew)
    .map(({ topic, partition, committed }) => ({ topic, partition, offset: committed }));
  const undo = useChange((send) =>
    send<Plan>(`${path}/reset`, { to: "file", value: formatOffsets(before), dryRun: false }),
  );
  if (before.length === 0) return null;
  const isUsed = undo.isPending || undo.data !== undefined;
  const rest = before.length < plan.length ? ["Partitions that had no offset keep the new one."] : [];
  return (
    <div className="after-form">
      <button type="button" aria-disabled={isUsed} onClick={() => isUsed || undo.start()}>
        {undo.data !== undefined ? "Undone" : "Undo"}
      </button>{" "}
      <span aria-live="polite">
        {undo.data && ["The previous offsets are back.", ...rest, ...(undo.data.notes ?? [])].join(" ")}
      </span>
      <ErrorNote error={undo.error} />
    </div>
  );
}

async function requestValue(to: string, value: string, file: File | undefined): Promise<string | number> {
  if (file !== undefined) return readTextFile(file);
  if (to === "time") return new Date(value).getTime();
  return to === "group" ? value : Number(value);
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
  return to === "group" || to === "file" ? [`--from-${to}`, value] : [`--to-${to}`];
}
