import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { DialogForm } from "../ui/parts";

interface ProtectionDialogProps {
  readonly topic: string;
  /** Whether the dialog protects the topic; otherwise it lifts the protection. */
  readonly protects: boolean;
  onClose(): void;
}

export function ProtectionDialog({ topic, protects, onClose }: ProtectionDialogProps) {
  const work = useChange(
    (send) => send(`/api/topics/${encodeURIComponent(topic)}/protection`, { isProtected: protects }),
    onClose,
  );
  return (
    <DialogForm
      title={protects ? `Protect ${topic}` : `Lift the protection of ${topic}`}
      action={protects ? "Protect it" : "Lift it"}
      isDanger={!protects}
      work={work}
      onClose={onClose}
    >
      <p>
        {protects
          ? "The cluster will reject every client's request to delete this topic or its records, or to shorten its retention. Records still expire as they do now."
          : "Every client with the rights can then delete this topic or its records, or shorten its retention."}
      </p>
      <Equivalent words={["topic", protects ? "protect" : "unprotect", topic]} />
    </DialogForm>
  );
}
