import { useState } from "react";
import { missingText } from "../../../core/undo/missing";
import type { KeptEntry, UndoProgress, UndoResult } from "../../shapes";
import { ApiError } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { count, counted, DialogForm, FieldError, findFieldError } from "../ui/parts";

interface RestoreDialogProps {
  /** The entry as it was when the dialog opened. A restore changes it, and may remove it from the list. */
  readonly entry: KeptEntry;
  readonly progress: UndoProgress | null;
  onRestored(result: UndoResult): void;
  onClose(): void;
}

export function RestoreDialog({ entry, progress, onRestored, onClose }: RestoreDialogProps) {
  const { id, topic, cause, isComplete, restoringAs, restoredAs } = entry;
  const isDeleted = cause === "delete-topic";
  const isNameTaken = isDeleted && entry.isNameTaken && restoringAs === null;
  // A topic that this entry has brought back is no intruder, and may have newer records by now.
  const isRecreated = isNameTaken && restoredAs !== topic;
  const freeName = isNameTaken ? `${topic}-old` : entry.defaultName;
  const [otherName, setOtherName] = useState(freeName === restoredAs ? `${freeName}-2` : freeName);
  const [replace, setReplace] = useState(false);
  const [typed, setTyped] = useState("");
  const [acceptLoss, setAcceptLoss] = useState(false);
  const name = replace ? topic : otherName.trim();
  // The consent holds only for the name whose readers the refusal has described.
  const [openedName, setOpenedName] = useState<string | null>(null);
  const [triedName, setTriedName] = useState<string | null>(null);
  const allowNewReaders = openedName === name;
  const work = useChange((send) => {
    setTriedName(name);
    return send<UndoResult>("/api/undo/restore", { id, name, replace, typed, acceptLoss, allowNewReaders });
  }, onRestored);
  const isRefused = triedName === name && work.error instanceof ApiError && work.error.code === "POLICY_VIOLATION";
  const nameError = findFieldError(work.error, "name");
  return (
    <DialogForm
      title={`Restore ${isDeleted ? "" : "records of "}${topic}`}
      action={replace ? "Replace it" : "Restore"}
      isDanger={replace || allowNewReaders}
      isIncomplete={name === "" || (replace && typed !== topic) || (!isComplete && !acceptLoss)}
      fields={["name"]}
      work={work}
      onClose={onClose}
    >
      <p>
        {isDeleted
          ? "The topic comes back with its configs, its records at their old offsets, and its groups' committed offsets."
          : `The records come back as a new topic, at their old offsets and without a retention limit. ${topic} does not change.`}
      </p>
      {restoredAs === null ? null : (
        <p className="note">This has been restored as {restoredAs} already. Another name gets a second copy.</p>
      )}
      {isRecreated ? (
        <fieldset className="checks">
          <legend>A topic named {topic} exists again</legend>
          {[false, true].map((each) => (
            <label className="check" key={String(each)}>
              <input type="radio" name="replace" checked={replace === each} onChange={() => setReplace(each)} />
              {each ? "Delete it, and take its name. Its records are kept here too" : "Leave it, and use another name"}
            </label>
          ))}
        </fieldset>
      ) : null}
      {replace ? (
        <label className="field">
          <span>Type the topic's name to confirm</span>
          <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
        </label>
      ) : (
        <label className="field">
          <span>Name of the restored topic</span>
          <input
            value={otherName}
            onChange={(event) => setOtherName(event.target.value)}
            autoComplete="off"
            aria-invalid={nameError !== null}
            aria-describedby="restore-name-error"
          />
          <FieldError id="restore-name-error" error={nameError} />
        </label>
      )}
      {isComplete ? null : (
        <label className="check">
          <input type="checkbox" checked={acceptLoss} onChange={(event) => setAcceptLoss(event.target.checked)} />
          Restore what is left, although {missingText(entry.missing)}
        </label>
      )}
      {isRefused || allowNewReaders ? (
        <label className="check">
          <input
            type="checkbox"
            checked={allowNewReaders}
            onChange={({ target }) => setOpenedName(target.checked ? name : null)}
          />
          Allow new readers: users who could not read these records may read {name}
        </label>
      ) : null}
      <Equivalent
        words={[
          ...["undo", "restore", id],
          ...(replace ? ["--replace"] : name === entry.defaultName ? [] : ["--as", name]),
          ...(acceptLoss ? ["--accept-loss"] : []),
          ...(allowNewReaders ? ["--allow-new-readers"] : []),
        ]}
      />
      {work.isPending && progress !== null ? <p role="status">{progressText(progress)}</p> : null}
    </DialogForm>
  );
}

export function progressText({ step, done, total }: UndoProgress): string {
  if (step === "records") return `Restored ${count(done)} of ${counted(total, "offset")} …`;
  return `Waiting for ${counted(total, "open transaction")} to end or time out …`;
}
