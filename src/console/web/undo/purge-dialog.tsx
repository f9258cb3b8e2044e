import { useState } from "react";
import type { KeptEntry } from "../../shapes";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { DialogForm } from "../ui/parts";

interface PurgeDialogProps {
  readonly entry: KeptEntry;
  /** Whether the same topic has other entries, which are erased too. */
  readonly hasOthers: boolean;
  onPurged(missingBrokers: readonly number[]): void;
  onClose(): void;
}

export function PurgeDialog({ entry: { id, topic }, hasOthers, onPurged, onClose }: PurgeDialogProps) {
  const [typed, setTyped] = useState("");
  const work = useChange(
    (send) => send<{ missingBrokers: readonly number[] }>("/api/undo/purge", { id, typed }),
    ({ missingBrokers }) => onPurged(missingBrokers),
  );
  return (
    <DialogForm
      title={`Purge what is kept of ${topic}`}
      action="Erase it for good"
      isDanger
      isIncomplete={typed !== topic}
      work={work}
      onClose={onClose}
    >
      <p>
        This erases the kept records on all brokers{hasOthers ? ", including those of the topic's other entries" : ""}.
        The topic's other retained copies go too. Nothing can be restored afterwards.
      </p>
      <label className="field">
        <span>Type the topic's name to confirm</span>
        <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
      </label>
      <Equivalent words={["undo", "purge", id]} />
    </DialogForm>
  );
}
