import { Link } from "@tanstack/react-router";
import { useState } from "react";
import { deadLetterContext } from "../../../admin/dead-letters/context";
import { placeText } from "../../../admin/dead-letters/reports";
import type { Message, Topic } from "../../shapes";
import { isTarget, SendLettersDialog } from "../dead-letters/send-dialog";
import { useChange } from "../ui/change";
import { EquivalentLine, useHoldfastCommand } from "../ui/equivalent";
import { count, DialogForm } from "../ui/parts";
import { TRANSACTION_NOTES } from "./field-text";
import { TopicField } from "./topic-field";

interface ResendDialogProps {
  readonly record: Message;
  readonly topic: string;
  readonly topics: readonly Topic[];
  onClose(): void;
}

/** Renders a dialog that sends a dead letter back, or a copy of any other record. */
export function ResendDialog(props: ResendDialogProps) {
  const { record, topic, topics, onClose } = props;
  const context = deadLetterContext(
    record.headers.map(({ key, value, number }) => ({ name: key, text: number ?? value?.text ?? "" })),
  );
  if (context === null || context.origin.topic === topic)
    return <CopyDialog {...props} topics={topics.filter((each) => each.name === topic || isTarget(each))} />;
  const selection = { topic, filter: {}, records: [placeText(record)] };
  return (
    <SendLettersDialog selection={selection} letter={{ record, context }} onClose={onClose}>
      <Link to="/topics" search={{ topic, tab: "dead-letters" }}>
        Show all dead letters
      </Link>
    </SendLettersDialog>
  );
}

/** Renders a dialog that resends the record's key, value and headers to any topic. */
function CopyDialog({ record, topic, topics, onClose }: ResendDialogProps) {
  const [to, setTo] = useState(topic);
  const [typed, setTyped] = useState(String(record.partition));
  const partition = typed === "" ? null : Number(typed);
  const [acceptUncommitted, setAcceptUncommitted] = useState(false);
  const holdfast = useHoldfastCommand();
  const place = ["--partition", String(record.partition), "--offset", String(record.offset)];
  const isolation = record.transaction === undefined ? [] : ["--isolation", "read_uncommitted"];
  const consume = holdfast(["consume", topic, ...place, ...isolation, "--max-messages", "1", "--json"]);
  const produce = holdfast(["produce", to, "--input", "json", ...(partition === null ? [] : ["--partition", typed])]);
  const work = useChange((send) =>
    send<{ topic: string; partition: number; offset: number }>("/api/messages/resend", {
      from: { topic, partition: record.partition, offset: record.offset },
      to: { topic: to, partition },
      acceptUncommitted,
    }),
  );
  // A partition's number means nothing in another topic, where the key must choose to keep its order.
  const choose = (next: string): void => {
    setTo(next);
    setTyped(next === topic ? String(record.partition) : "");
  };
  return (
    <DialogForm
      title={`Send ${topic}-${record.partition}@${record.offset} again`}
      action="Send it"
      isIncomplete={record.transaction !== undefined && !acceptUncommitted}
      work={work}
      onClose={onClose}
    >
      <p className="small muted">
        Sends a new record with the same key, value and headers
        {(record.value?.decoded?.id ?? record.key?.decoded?.id ?? null) === null ? "" : ", and so with the same schema"}
        .
      </p>
      <div className="field-row">
        <TopicField label="To topic" value={to} topics={topics} onChange={choose} />
        <label className="field">
          <span>To partition</span>
          <input
            type="number"
            min={0}
            value={typed}
            placeholder={record.key === null ? "any" : "by key"}
            onChange={(event) => setTyped(event.target.value)}
          />
        </label>
      </div>
      {record.transaction === undefined ? null : (
        <>
          <p className="note is-amber">{TRANSACTION_NOTES[record.transaction]} All consumers would get the copy.</p>
          <label className="check">
            <input
              type="checkbox"
              checked={acceptUncommitted}
              onChange={({ target }) => setAcceptUncommitted(target.checked)}
            />
            Send it anyway
          </label>
        </>
      )}
      <EquivalentLine title="Equivalent command, which also keeps the timestamp" line={`${consume} | ${produce}`} />
      <p role="status">
        {work.data === undefined
          ? ""
          : `Acknowledged at offset ${count(work.data.offset)} of ${work.data.topic}, partition ${work.data.partition}.`}
      </p>
    </DialogForm>
  );
}
