import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import type { Message, Topic } from "../../shapes";
import { command } from "../ui/api";
import { EquivalentLine, useHoldfastCommand } from "../ui/equivalent";
import { count, DialogForm } from "../ui/parts";
import { TopicField } from "./topic-field";

/** Renders the button at the end of a record's line that opens `ResendDialog`. */
export function ResendButton({ onClick }: { onClick(): void }) {
  const label = "Repeat this record";
  return (
    <button type="button" className="record-resend" aria-label={label} title={label} onClick={onClick}>
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d="M13.5 8a5.5 5.5 0 1 1-1.9-4.2M12.2 1.2v3.2H9" />
      </svg>
    </button>
  );
}

/** Renders a dialog that resends the record's key, value and headers to any topic. */
export function ResendDialog(props: { record: Message; topic: string; topics: readonly Topic[]; onClose(): void }) {
  const { record, topic, topics, onClose } = props;
  const [to, setTo] = useState(topic);
  const [partition, setPartition] = useState(record.partition);
  const holdfast = useHoldfastCommand();
  const place = ["--partition", String(record.partition), "--offset", String(record.offset)];
  const consume = holdfast(["consume", topic, ...place, "--max-messages", "1", "--json"]);
  const produce = holdfast(["produce", to, "--input", "json", "--partition", String(partition)]);
  const work = useMutation({
    mutationFn: () =>
      command<{ offset: number }>("/api/messages/resend", {
        from: { topic, partition: record.partition, offset: record.offset },
        to: { topic: to, partition },
      }),
  });
  return (
    <DialogForm
      title={`Send ${topic}-${record.partition}@${record.offset} again`}
      action="Send it"
      work={work}
      onClose={onClose}
    >
      <p className="small muted">
        Sends a new record with the same key, value and headers
        {(record.value?.decoded?.id ?? record.key?.decoded?.id ?? null) === null ? "" : ", and so with the same schema"}
        .
      </p>
      <div className="field-row">
        <TopicField label="To topic" value={to} topics={topics} onChange={setTo} />
        <label className="field">
          <span>To partition</span>
          <input
            type="number"
            min={0}
            value={partition}
            onChange={(event) => setPartition(Number(event.target.value))}
          />
        </label>
      </div>
      <EquivalentLine title="Equivalent command, which also keeps the timestamp" line={`${consume} | ${produce}`} />
      <p role="status">{work.data === undefined ? "" : `Acknowledged at offset ${count(work.data.offset)}.`}</p>
    </DialogForm>
  );
}
