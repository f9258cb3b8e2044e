import { useQuery } from "@tanstack/react-query";
import { useEffect, useRef, useState } from "react";
import { flushSync } from "react-dom";
import { mayLoseRecords, previewLines } from "../../retention-text";
import type { ConfigEntry, RetentionPreview } from "../../shapes";
import { configQuantity } from "../../units";
import { ask } from "./api";
import { useChange } from "./change";
import { Equivalent } from "./equivalent";
import { DialogForm, ErrorNote, withCode } from "./parts";

interface ConfigLineProps {
  readonly entry: ConfigEntry;
  /** Whether the config is set for this resource, and can therefore be reset to its default. */
  readonly isOwn: boolean;
  readonly readOnly: boolean;
  /** Name of the resource on the command line, such as "topic/orders". */
  readonly resource: string;
  /** Route for changing the resource's configs. */
  readonly path: string;
  /** Text that says where the value comes from; undefined for a default value. */
  readonly source?: string;
}

/**
 * Shows a config with its value, default and description. The user can change the value in place.
 */
export function ConfigLine({ entry, isOwn, readOnly, resource, path, source }: ConfigLineProps) {
  const [value, setValue] = useState<string | null>(null);
  const [isResetting, setIsResetting] = useState(false);
  /** A new value and what it would delete, while the user is asked about it. */
  const [loss, setLoss] = useState<{ next: string; found: RetentionPreview } | null>(null);
  const preview = async (next: string | null): Promise<RetentionPreview | null> => {
    if (resource.startsWith("group/")) return null;
    const found = await ask<RetentionPreview>(`${path}-preview`, { key: entry.name, value: next });
    return mayLoseRecords(found) ? found : null;
  };
  const stopEditing = (): void => {
    setLoss(null);
    setValue(null);
    change.reset();
    confirm.reset();
  };
  const change = useChange(
    async (send, next: string) => {
      const found = await preview(next);
      if (found === null) await send(path, { key: entry.name, value: next });
      return found && { next, found };
    },
    (warning) => (warning === null ? stopEditing() : setLoss(warning)),
  );
  const confirm = useChange((send) => send(path, { key: entry.name, value: loss?.next }), stopEditing);
  const resetLoss = useQuery({
    queryKey: ["config-preview", resource, entry.name],
    queryFn: () => preview(null),
    enabled: isResetting,
    gcTime: 0,
    staleTime: 0,
    retry: false,
  });
  const reset = useChange(
    (send) => send(path, { key: entry.name, value: null }),
    () => {
      flushSync(() => setIsResetting(false));
      // Move the focus, because the button that opened the dialog disappears.
      changeButton.current?.focus();
    },
  );
  const quantity = configQuantity(entry.name, entry.value);
  const isEditing = value !== null;
  const wasEditing = useRef(false);
  const field = useRef<HTMLInputElement>(null);
  const changeButton = useRef<HTMLButtonElement>(null);
  // Move the focus, because the focused element disappears when editing starts or ends.
  useEffect(() => {
    if (isEditing) field.current?.focus();
    else if (wasEditing.current) changeButton.current?.focus();
    wasEditing.current = isEditing;
  }, [isEditing]);
  return (
    <li className={source === undefined ? undefined : "is-changed"}>
      <div className="config-line">
        <span className="mono">{entry.name}</span>
        {value === null ? (
          <span className="config-value">
            <b className="mono">{entry.sensitive ? "••••" : entry.value || "empty"}</b>
            {quantity === null ? null : <span> ({quantity})</span>}
            <span className="muted">
              {" "}
              {source === undefined ? "default" : source}
              {isOwn && entry.fallback !== null ? `; default ${withQuantity(entry.name, entry.fallback)}` : ""}
            </span>
          </span>
        ) : (
          <input
            aria-label={`New value for ${entry.name}`}
            ref={field}
            value={value}
            onChange={(event) => setValue(event.target.value)}
            onKeyDown={({ key }) => {
              if (key === "Enter") change.start(value);
              if (key === "Escape") stopEditing();
            }}
          />
        )}
        {entry.readOnly || readOnly ? null : value === null ? (
          <span className="buttons">
            <button type="button" className="quiet" ref={changeButton} onClick={() => setValue(entry.value ?? "")}>
              Change<span className="visually-hidden"> {entry.name}</span>
            </button>
            {isOwn ? (
              <button type="button" className="quiet" onClick={() => setIsResetting(true)}>
                Reset<span className="visually-hidden"> {entry.name}</span> …
              </button>
            ) : null}
          </span>
        ) : (
          <span className="buttons">
            <button type="button" className="primary" onClick={() => change.start(value)}>
              Set
            </button>
            <button type="button" onClick={stopEditing}>
              Cancel
            </button>
          </span>
        )}
      </div>
      {value === null ? null : (
        <Equivalent words={["config", "alter", resource, `${entry.name}=${entry.sensitive ? "VALUE" : value}`]} />
      )}
      {isResetting ? (
        <DialogForm
          title={`Reset ${entry.name}`}
          action="Reset it"
          isDanger={Boolean(resetLoss.data)}
          isIncomplete={resetLoss.isFetching || resetLoss.isError}
          work={reset}
          onClose={() => setIsResetting(false)}
        >
          <p>
            This removes {entry.sensitive ? "the value" : `the value ${entry.value || "(empty)"}`} from{" "}
            {resource.replace("/", " ")}. The cluster's setting or the default applies instead.
          </p>
          <ErrorNote error={resetLoss.error} />
          {resetLoss.data && !resetLoss.isFetching ? <LossNote preview={resetLoss.data} /> : null}
          <Equivalent words={["config", "delete", resource, entry.name]} />
        </DialogForm>
      ) : null}
      {loss === null ? null : (
        <DialogForm
          title={`Set ${entry.name} to ${loss.next}`}
          action="Set it and delete records"
          isDanger
          work={confirm}
          onClose={() => setLoss(null)}
        >
          <LossNote preview={loss.found} />
        </DialogForm>
      )}
      <ErrorNote error={change.error} />
      {entry.documentation === "" ? null : <p className="small muted">{withCode(entry.documentation)}</p>}
    </li>
  );
}

function LossNote({ preview }: { preview: RetentionPreview }) {
  return (
    <div className="note is-amber" role="status">
      {previewLines(preview).map((line) => (
        <p key={line}>{line}</p>
      ))}
    </div>
  );
}

function withQuantity(name: string, value: string): string {
  const quantity = configQuantity(name, value);
  return quantity === null ? value || "empty" : `${value} (${quantity})`;
}
