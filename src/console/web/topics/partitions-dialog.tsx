import { useState } from "react";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { DialogForm, FieldError, findFieldError } from "../ui/parts";

/**
 * Renders a dialog that adds partitions to a topic. The dialog warns that a key may then map to a
 * different partition.
 */
export function PartitionsDialog({ topic, current, onClose }: { topic: string; current: number; onClose(): void }) {
  const [count, setCount] = useState(current + 1);
  const work = useChange((send) => send(`/api/topics/${encodeURIComponent(topic)}/partitions`, { count }), onClose);
  return (
    <DialogForm
      title={`Add partitions to ${topic}`}
      action={`Add ${Math.max(0, count - current)}`}
      isIncomplete={!(count > current)}
      fields={["count"]}
      work={work}
      onClose={onClose}
    >
      <p>
        {topic} has {current} {current === 1 ? "partition" : "partitions"}. If you add more, new records with a key may
        go to a different partition than the key's older records. Partitions cannot be removed.
      </p>
      <label className="field">
        <span>New number of partitions</span>
        <input
          type="number"
          min={current + 1}
          max={10000}
          value={count}
          aria-describedby="count-error"
          onChange={(event) => setCount(Number(event.target.value))}
        />
        <FieldError id="count-error" error={findFieldError(work.error, "count")} />
      </label>
      <Equivalent words={["topic", "alter", topic, "--partitions", String(count)]} />
    </DialogForm>
  );
}
