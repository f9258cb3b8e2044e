import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { formatOffsets, type SavedOffset } from "../../../admin/groups/offsets-file";
import { zoneName } from "../../moment";
import type { ResetPlan } from "../../reset-shapes";
import { partitionName } from "../../why-lag";
import { useAction } from "../ui/act";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { counted, ErrorNote, FieldError, findFieldError } from "../ui/parts";
import { saveFile } from "../ui/save-file";
import { readTextFile } from "../ui/text-file";
import { formatTime } from "../ui/time";
import type { Group } from "./group";
import { OffsetMoves, UndoReset, usePastResets } from "./past-reset";

/** Value of the option for all partitions. No partition can have this name. */
const ALL = "";

/** The field of each target that takes a value. */
const FIELDS: Readonly<Record<string, { label: string; type: string } | undefined>> = {
  offset: { label: "Offset", type: "number" },
  shift: { label: "By (may be negative)", type: "number" },
  time: { label: `At or after (${zoneName()})`, type: "datetime-local" },
  group: { label: "Group", type: "text" },
  file: { label: "File", type: "file" },
};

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
  const [edits, setEdits] = useState(0);
  // A dry run belongs to the input that it was made with, even if its response comes after an edit.
  const dryRun = useQuery({
    queryKey: ["reset-preview", group.group, edits],
    queryFn: async () => {
      const request = { to, value: await requestValue(to, value, file), only };
      return { request, ...(await ask<ResetPlan>(`${path}/reset`, { ...request, dryRun: true })) };
    },
    enabled: false,
    gcTime: 0,
  });
  const preview = dryRun.isSuccess && !dryRun.isFetching ? dryRun.data : undefined;
  const reset = useChange(
    (send) => {
      const previewed = preview?.plan.map(({ committed }) => committed);
      return send<ResetPlan & { id: number }>(`${path}/reset`, { ...preview?.request, previewed, dryRun: false });
    },
    () => setEdits((count) => count + 1),
  );
  const onEdit = (): void => {
    setEdits(edits + 1);
    reset.reset();
  };
  const past = usePastResets();
  const last = past.data?.find((each) => each.group === group.group);
  // The list may be behind this form's own reset, or know of a later one, or of its undo.
  const isOutdated =
    last !== undefined &&
    reset.data !== undefined &&
    (last.id === reset.data.id ? last.undone !== null : last.id > reset.data.id);
  const done = isOutdated ? undefined : reset.data;
  const error = dryRun.error ?? reset.error;
  const save = useAction();
  const exportOffsets = async (): Promise<void> =>
    saveFile(`${group.group}.csv`, "text/csv", formatOffsets(await ask<SavedOffset[]>(`${path}/offsets`)));
  const field = FIELDS[to];
  const valueError = findFieldError(error, "value");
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
              onEdit();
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
              onEdit();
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
                onEdit();
              }}
            />
            <FieldError id="reset-error" error={valueError} />
          </label>
        ) : null}
        <button
          type="button"
          disabled={readOnly}
          onClick={() => {
            reset.reset();
            void dryRun.refetch();
          }}
        >
          Dry run
        </button>
        <button
          type="button"
          className="danger"
          aria-disabled={preview === undefined || reset.isPending}
          onClick={() => preview && reset.start()}
        >
          Reset
        </button>
      </div>
      <ErrorNote error={valueError === null ? error : null} />
      {preview === undefined ? null : (
        <>
          <p role="status" className="after-form">
            {reset.isPending ? "Resetting …" : reset.error === null ? "Nothing has changed yet." : ""}{" "}
            {describeEffect(preview)}
          </p>
          <OffsetMoves plan={preview.plan} />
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
      {preview !== undefined || done === undefined ? null : (
        <p role="status" className="after-form">
          Done. {describeEffect(done)}
        </p>
      )}
      {preview !== undefined || last === undefined || last.id < (done?.id ?? 0) ? null : (
        <>
          {done === undefined ? <p className="after-form">Last reset, at {formatTime(last.atMs)}:</p> : null}
          <OffsetMoves plan={last.plan} />
          <UndoReset key={last.id} reset={last} />
        </>
      )}
    </section>
  );
}

async function requestValue(to: string, value: string, file: File | undefined): Promise<string | number> {
  if (file !== undefined) return readTextFile(file);
  if (to === "time") return new Date(value).getTime();
  return to === "group" ? value : Number(value);
}

/** Says how many records the group will read again or skip. Some offsets may have no record. */
function describeEffect({ plan, notes = [] }: ResetPlan): string {
  const sum = (sign: number): number =>
    plan.reduce((all, each) => all + Math.max(0, sign * (each.committed - each.target)), 0);
  const [again, skipped] = [sum(1), sum(-1)];
  const effects = [
    again === 0 ? "" : `read about ${counted(again, "record")} again`,
    skipped === 0 ? "" : `skip about ${counted(skipped, "record")}`,
  ].filter((effect) => effect !== "");
  return [effects.length === 0 ? "No offset moves." : `The group will ${effects.join(" and ")}.`, ...notes].join(" ");
}

/** Returns the `holdfast group reset` options for the form's target. */
function targetOptions(to: string, value: string): string[] {
  if (to === "time") return ["--to-datetime", new Date(value).toISOString()];
  if (to === "offset" || to === "shift") return [to === "shift" ? "--shift-by" : "--to-offset", String(Number(value))];
  return to === "group" || to === "file" ? [`--from-${to}`, value] : [`--to-${to}`];
}
