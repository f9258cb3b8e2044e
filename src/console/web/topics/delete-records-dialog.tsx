import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { zoneName } from "../../moment";
import type { RecordDeletion } from "../../shapes";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { count, counted, DialogForm, ErrorNote, Loading } from "../ui/parts";
import { UndoOutlook } from "../undo/undo-notes";

type Kind = "all" | "offset" | "time";

const KINDS: readonly (readonly [kind: Kind, label: string])[] = [
  ["all", "all records"],
  ["offset", "records below an offset"],
  ["time", "records before a time"],
];

interface DeleteRecordsDialogProps {
  readonly topic: string;
  onClose(): void;
}

/**
 * Renders a dialog that deletes records up to an offset or a time, after showing which records will
 * be deleted.
 */
export function DeleteRecordsDialog({ topic, onClose }: DeleteRecordsDialogProps) {
  const [kind, setKind] = useState<Kind>("all");
  const [partition, setPartition] = useState("");
  const [offset, setOffset] = useState("");
  const [time, setTime] = useState("");
  const [typed, setTyped] = useState("");
  const ms = new Date(time).getTime();
  const hasTarget = kind === "all" || (kind === "offset" ? /^\d+$/.test(offset) : Number.isFinite(ms));
  const isComplete = hasTarget && /^\d*$/.test(partition);
  const target = kind === "offset" ? { kind, offset: Number(offset) } : kind === "time" ? { kind, ms } : { kind };
  const only = partition === "" ? null : Number(partition);
  const path = `/api/topics/${encodeURIComponent(topic)}/delete-records`;
  const plan = useQuery({
    queryKey: ["delete-records", topic, only, JSON.stringify(target)],
    queryFn: () => ask<{ plan: readonly RecordDeletion[] }>(path, { partition: only, target, dryRun: true }),
    enabled: isComplete,
    gcTime: 0,
  });
  const found = plan.data?.plan ?? [];
  const work = useChange(
    (send) => send(path, { partition: only, target, previewed: found, typed, dryRun: false }),
    onClose,
  );
  const total = found.reduce((sum, { start, before }) => sum + before - start, 0);
  return (
    <DialogForm
      title={`Delete records of ${topic}`}
      action="Delete records"
      isDanger
      isIncomplete={!isComplete || total === 0 || typed !== topic}
      work={work}
      onClose={onClose}
    >
      <fieldset className="checks">
        <legend>Delete</legend>
        {KINDS.map(([each, label]) => (
          <label className="check" key={each}>
            <input type="radio" name="kind" checked={kind === each} onChange={() => setKind(each)} />
            {label}
          </label>
        ))}
      </fieldset>
      {kind === "offset" ? (
        <label className="field">
          <span>First offset to keep</span>
          <input inputMode="numeric" value={offset} onChange={(event) => setOffset(event.target.value)} />
        </label>
      ) : null}
      {kind === "time" ? (
        <label className="field">
          <span>Before ({zoneName()})</span>
          <input type="datetime-local" value={time} onChange={(event) => setTime(event.target.value)} />
        </label>
      ) : null}
      <label className="field">
        <span>Partition (empty: all)</span>
        <input inputMode="numeric" value={partition} onChange={(event) => setPartition(event.target.value)} />
      </label>
      {isComplete && plan.isPending ? <Loading what="the records to delete" /> : null}
      <ErrorNote error={plan.error} />
      {plan.data === undefined ? null : (
        <>
          <p role="status">
            {total === 0
              ? "There are no matching records to delete."
              : `This deletes the records at ${counted(total, "offset")} on all replicas:`}
          </p>
          <ul className="plans">
            {found.map((each) => (
              <li key={each.partition}>
                <b>Partition {each.partition}</b> offsets {count(each.start)} to {count(each.before - 1)}
              </li>
            ))}
          </ul>
        </>
      )}
      <p>
        <UndoOutlook />
      </p>
      {total === 0 ? null : (
        <label className="field">
          <span>Type the topic's name to confirm</span>
          <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
        </label>
      )}
      {isComplete ? (
        <Equivalent
          words={[
            ...["topic", "delete-records", topic],
            ...(kind === "all" ? ["--all"] : []),
            ...(kind === "offset" ? ["--before-offset", offset] : []),
            ...(kind === "time" ? ["--before-datetime", new Date(ms).toISOString()] : []),
            ...(partition === "" ? [] : ["--partition", partition]),
          ]}
        />
      ) : null}
    </DialogForm>
  );
}
