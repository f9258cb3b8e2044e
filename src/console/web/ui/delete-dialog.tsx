import { useNavigate } from "@tanstack/react-router";
import { type ReactNode, useState } from "react";
import { useChange } from "./change";
import { Equivalent } from "./equivalent";
import { DialogForm } from "./parts";

interface DeleteDialogProps {
  /** Name of the list page and of the route that deletes the item. */
  readonly kind: "topics" | "groups";
  readonly name: string;
  /** Description of what will be lost. */
  readonly children: ReactNode;
  onClose(): void;
}

/**
 * Renders a dialog that deletes an item once the user has typed its name, and then opens the list
 * of remaining items.
 */
export function DeleteDialog({ kind, name, children, onClose }: DeleteDialogProps) {
  const navigate = useNavigate();
  const [typed, setTyped] = useState("");
  const remove = useChange(async (send) => {
    await send(`/api/${kind}/${encodeURIComponent(name)}/delete`, { typed });
    await navigate({ to: `/${kind}`, search: kind === "topics" ? { deleted: name } : {} });
  });
  return (
    <DialogForm
      title={`Delete ${name}`}
      action="Delete it"
      isDanger
      isIncomplete={typed !== name}
      work={remove}
      onClose={onClose}
    >
      <p>{children} Type its name to confirm.</p>
      <label className="field">
        <span>Name</span>
        <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
      </label>
      <Equivalent words={[kind === "topics" ? "topic" : "group", "delete", name]} />
    </DialogForm>
  );
}
