import { useState } from "react";
import type { Reassignment } from "../../shapes";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { DialogForm } from "../ui/parts";
import { useStatus } from "../ui/status";

export function ThrottleField({ value, onChange }: { value: string; onChange(value: string): void }) {
  return (
    <label className="field">
      <span>Throttle per broker and second</span>
      <input
        value={value}
        placeholder="none, or a size such as 20MB"
        onChange={(event) => onChange(event.target.value)}
      />
    </label>
  );
}

/** Renders a dialog that changes the throttle of a running move, or removes a topic's throttle. */
export function ThrottleDialog({
  topic,
  moving,
  onClose,
}: {
  topic: string;
  moving: readonly Reassignment[];
  onClose(): void;
}) {
  const isMoving = moving.length > 0;
  const missing = useStatus().data?.status?.missingBrokers ?? [];
  const down = missing.filter(({ id }) => moving.some(({ replicas }) => replicas.includes(id)));
  const [text, setText] = useState("");
  const throttle = isMoving ? text.trim() : "";
  const work = useChange((send) => send(`/api/topics/${encodeURIComponent(topic)}/throttle`, { throttle }), onClose);
  return (
    <DialogForm
      title={`Throttle of ${topic}`}
      action={throttle === "" ? "Remove it" : "Set it"}
      work={work}
      onClose={onClose}
    >
      {isMoving ? <ThrottleField value={text} onChange={setText} /> : null}
      <p>
        {throttle === ""
          ? "Without a throttle, replicas catch up as fast as they can."
          : "All throttled moves of a broker share this rate. New records count against it, but never wait."}
      </p>
      {(throttle === "" ? [] : down).map(({ id }) => (
        <p className="warn" role="status" key={id}>
          Broker {id} is down and does not get this rate. Set it again if the broker returns.
        </p>
      ))}
      <Equivalent words={["topic", "reassign", topic, "--throttle", throttle || "off"]} />
    </DialogForm>
  );
}
