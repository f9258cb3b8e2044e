import { type ReactNode, useEffect, useRef, useState } from "react";
import { formatDuration } from "../../units";
import { ApiError, isDenial } from "./api";
import type { Change } from "./change";
import { brokerColour } from "./theme";

export { count, counted, formatBytes } from "../../units";

/** Renders the parts of a message that are in backticks as code. */
export function withCode(message: string): ReactNode {
  // biome-ignore lint/suspicious/noArrayIndexKey: the parts of a message never move
  return message.split(/`([^`]+)`/).map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>));
}

export function ErrorNote({ error }: { error: unknown }) {
  if (error === null || error === undefined) return null;
  const advice = error instanceof ApiError ? error.advice : "";
  // A missing right is not a fault of the cluster.
  const isDenied = isDenial(error);
  return (
    <div className={isDenied ? "note is-amber" : "note is-red"} role="alert">
      <strong>{withCode(error instanceof Error ? error.message : String(error))}</strong>
      {advice === "" ? null : <span> {withCode(advice)}</span>}
      {error instanceof ApiError && error.shownFrom !== null ? <LastKnownAge at={error.shownFrom} /> : null}
    </div>
  );
}

/** Says that the data below is from time `at`, in ms since 1970. */
export function LastKnownAge({ at }: { at: number }) {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  return (
    <span className="last-known" aria-live="off">
      The last known state is from {clockTime(at)}, {formatDuration(now - at)} ago.
    </span>
  );
}

/** Shows an error next to its field, which must refer to `id` in its aria-describedby attribute. */
export function FieldError({ id, error }: { id: string; error: ApiError | null }) {
  return error === null ? null : (
    <span className="field-error" role="alert" id={id}>
      {withCode(`${error.message} ${error.advice}`)}
    </span>
  );
}

/** Returns the error if it concerns one of the given fields, otherwise null. */
export function findFieldError(error: unknown, ...fields: readonly string[]): ApiError | null {
  return error instanceof ApiError && error.field !== null && fields.includes(error.field) ? error : null;
}

export function Loading({ what }: { what: string }) {
  return (
    <p className="loading" role="status">
      <span className="loading-bar" aria-hidden="true" />
      Loading {what} …
    </p>
  );
}

export function Empty({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className="empty">
      <h2>{title}</h2>
      {children}
    </div>
  );
}

/** Shows a broker's number with the broker's colour and shape. */
export function BrokerTag({ id, children }: { id: number; children?: ReactNode }) {
  return (
    <span className="broker-tag">
      <Glyph id={id} />
      {id < 0 ? "none" : id}
      {children}
    </span>
  );
}

/** Draws a broker's sign. With four shapes and five colours, twenty consecutive ids have different signs. */
export function Glyph({ id }: { id: number }) {
  const fill = id < 0 ? "none" : brokerColour(id);
  return (
    <svg viewBox="0 0 12 12" className="glyph" aria-hidden="true">
      {id % 4 === 1 ? <rect x="1.5" y="1.5" width="9" height="9" rx="1.5" fill={fill} /> : null}
      {id % 4 === 2 ? <circle cx="6" cy="6" r="5" fill={fill} /> : null}
      {id % 4 === 3 ? <path d="M6 .8 11.4 11H.6Z" fill={fill} /> : null}
      {id % 4 === 0 ? <path d="M6 0 12 6 6 12 0 6Z" fill={fill} /> : null}
    </svg>
  );
}

export function Copy({ text, label }: { text: string; label?: string }) {
  const [copied, setCopied] = useState(false);
  return (
    <button
      type="button"
      className="copy"
      onClick={() => {
        void navigator.clipboard.writeText(text).then(() => setCopied(true));
      }}
    >
      <code>{label ?? text}</code>
      <span className="copy-hint" aria-live="polite">
        {copied ? "copied" : "copy"}
      </span>
    </button>
  );
}

/**
 * Renders a native modal dialog. The dialog focuses its first field, traps the keyboard focus and
 * closes on Escape. On closing, the focus returns to the previously focused element. Libraries such as
 * Radix add style elements to the page, which its content security policy forbids.
 */
export function Dialog({ title, onClose, children }: { title: string; onClose(): void; children: ReactNode }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    const opener = document.activeElement;
    dialog.current?.showModal();
    dialog.current?.querySelector<HTMLElement>("form :is(input, select, textarea):enabled")?.focus();
    return () => {
      // The browser restores the focus only if the dialog was closed before it was removed.
      if (document.activeElement === document.body && opener instanceof HTMLElement) opener.focus();
    };
  }, []);
  useEffect(() => {
    // A control loses the focus when it is disabled, as a form's controls are while it is sent.
    const focused = document.activeElement;
    if (focused === document.body || focused?.matches(":disabled")) dialog.current?.focus();
  });
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose} className="dialog" tabIndex={-1}>
      <header>
        <h2>{title}</h2>
        <button type="button" className="quiet" onClick={() => dialog.current?.close()}>
          Close
        </button>
      </header>
      {children}
    </dialog>
  );
}

interface DialogFormProps {
  readonly title: string;
  readonly action: string;
  readonly isDanger?: boolean;
  /** Whether the form is incomplete, in which case its action is disabled. */
  readonly isIncomplete?: boolean;
  /** Fields that show their own errors, so that the form does not repeat them. */
  readonly fields?: readonly string[];
  readonly work: Change<unknown>;
  onClose(): void;
  readonly children: ReactNode;
}

/**
 * Renders a dialog with a form and an action button. If the action fails, the dialog shows the
 * error and keeps the input.
 */
export function DialogForm(props: DialogFormProps) {
  const { title, action, isDanger, isIncomplete, fields = [], work, onClose, children } = props;
  return (
    <Dialog
      title={title}
      onClose={() => {
        work.reset();
        onClose();
      }}
    >
      <form
        className="form"
        onSubmit={(event) => {
          event.preventDefault();
          work.start();
        }}
      >
        {children}
        <ErrorNote error={findFieldError(work.error, ...fields) === null ? work.error : null} />
        <button
          type="submit"
          className={isDanger ? "danger" : "primary"}
          disabled={work.isPending || isIncomplete === true}
        >
          {work.isPending ? "Working …" : action}
        </button>
      </form>
    </Dialog>
  );
}

/** Renders a search field for the header of a list. */
export function SearchField({ value, onChange }: { value: string; onChange(value: string): void }) {
  return (
    <label className="field">
      <span>Find</span>
      <input
        type="search"
        aria-keyshortcuts="/ Control+K"
        value={value}
        onChange={(event) => onChange(event.target.value)}
      />
    </label>
  );
}

/** Formats ms since 1970 as the local time of day. */
export function clockTime(ms: number): string {
  return new Date(ms).toLocaleTimeString("en", { hour12: false });
}

/** Renders an area that can be scrolled with the keyboard. */
export function Scroller({ label, className, children }: { label: string; className: string; children: ReactNode }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users scroll it with the arrow keys
    <section className={className} aria-label={label} tabIndex={0}>
      {children}
    </section>
  );
}
