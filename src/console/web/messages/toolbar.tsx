import { useMemo, useState } from "react";
import { formatTimestampInput, zoneName } from "../../moment";
import type { Topic } from "../../shapes";
import type { ApiError } from "../ui/api";
import { backend } from "../ui/backend";
import { count, FieldError } from "../ui/parts";
import { MAX_LISTED, TypedChoice } from "../ui/typed-choice";
import type { Filter } from "./filter";
import { ALL, isPositioned } from "./merged";

// The fields that choose which records the list shows.

const MODES = {
  contains: { label: "Text to find", example: "Key, value or header", help: null },
  field: {
    label: "Condition",
    example: 'json.total > 100 && key == "a"',
    help: 'Compare json.NAME, key or headers.NAME with a number or "text", or click a value of an open record.',
  },
  javascript: {
    label: "Expression",
    example: "json.total > 100 && key !== null",
    help: "The expression can use key, value, json (the value parsed as JSON or decoded with its schema), headers, offset, partition and timestamp. It must finish within two seconds.",
  },
} as const;

interface SearchFieldsProps {
  readonly filter: Filter;
  readonly error: Error | null;
  onChange(filter: Filter): void;
  onSubmit(): void;
}

/** Renders the search field. Typing filters the loaded records, and Enter searches all records. */
export function SearchFields({ filter, error, onChange, onSubmit }: SearchFieldsProps) {
  const { label, example, help } = MODES[filter.mode];
  return (
    <form
      className="message-search"
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit();
      }}
    >
      <input
        type="search"
        className={filter.mode === "contains" ? "" : "mono"}
        spellCheck={false}
        value={filter.text}
        placeholder={example}
        aria-label={label}
        aria-describedby={help === null ? undefined : "filter-help"}
        aria-invalid={error !== null}
        onChange={(event) => onChange({ ...filter, text: event.target.value })}
      />
      <select
        aria-label="Filter by"
        value={filter.mode}
        onChange={({ target }) => onChange({ ...filter, mode: target.value as Filter["mode"] })}
      >
        <option value="contains">text</option>
        <option value="field">field</option>
        {/* Code that a user enters may only run under a policy that forbids network access.
            Without a server, nothing can send this policy. */}
        {backend.isInPage ? null : <option value="javascript">JavaScript</option>}
      </select>
      <button type="submit">Search</button>
      {error === null ? null : (
        <p className="small field-error" role="alert">
          {error.message}
        </p>
      )}
      {help === null ? null : (
        <p className="small muted" id="filter-help">
          {help}
        </p>
      )}
    </form>
  );
}

interface PartitionFieldProps {
  readonly value: string;
  readonly partitions: Topic["partitions"];
  onChange(partition: string): void;
}

/**
 * Lets the user choose one partition or all of them. If there are too many for a list, the user
 * types a number.
 */
export function PartitionField({ value, partitions, onChange }: PartitionFieldProps) {
  const numbers = useMemo(() => partitions.map((each) => String(each.partition)), [partitions]);
  const names = useMemo(() => [ALL, ...numbers], [numbers]);
  if (numbers.length > MAX_LISTED) {
    const label = `Partition, or ${ALL} ${count(numbers.length)}`;
    return <TypedChoice label={label} value={value} names={names} onChange={onChange} />;
  }
  return (
    <label className="field">
      <span>Partition</span>
      <select value={value} onChange={(event) => onChange(event.target.value)}>
        {value === ALL || numbers.length > 1 ? <option value={ALL}>all {count(numbers.length)}</option> : null}
        {numbers.map((each) => (
          <option key={each}>{each}</option>
        ))}
      </select>
    </label>
  );
}

/** Lets the user choose the time at which a search ends. `value` is in ms since 1970. */
export function UntilFields({ value, onChange }: { value: number | undefined; onChange(value?: number): void }) {
  const given = value === undefined ? null : formatTimestampInput(value);
  /** Content of the time field; null while the field is hidden. */
  const [text, setText] = useState(given);
  const [shown, setShown] = useState(value);
  if (shown !== value) {
    setShown(value);
    setText(given);
  }
  return (
    <>
      <label className="field">
        <span>Until</span>
        <select
          value={text === null ? "now" : "time"}
          onChange={({ target }) => {
            setText(target.value === "time" ? "" : null);
            if (value !== undefined) onChange();
          }}
        >
          <option value="now">now</option>
          <option value="time">a time</option>
        </select>
      </label>
      {text === null ? null : (
        <label className="field">
          <span>Before ({zoneName()})</span>
          <input
            type="datetime-local"
            max="9999-12-31T23:59"
            value={text}
            onChange={({ target }) => {
              setText(target.value);
              const at = new Date(target.value).getTime();
              if (at >= 0) onChange(at);
            }}
          />
        </label>
      )}
    </>
  );
}

interface FromProps {
  readonly value: string;
  readonly isAll: boolean;
  /** Error that the server reported for this field. */
  readonly error: ApiError | null;
  onChange(value: string): void;
}

export function FromFields({ value, isAll, error, onChange }: FromProps) {
  const mode = /^\d+$/.test(value) ? "offset" : value.startsWith("time:") ? "time" : value;
  const [chosen, setChosen] = useState(mode);
  const given = mode === "offset" ? value : mode === "time" ? formatTimestampInput(Number(value.slice(5))) : "";
  const [text, setText] = useState(given);
  // A new `key` would reset the fields too, but they would lose the focus.
  const [shown, setShown] = useState(value);
  if (shown !== value) {
    setShown(value);
    setChosen(mode);
    setText(given);
  }
  const isInvalid = text !== "" && !/^\d+$/.test(text);
  return (
    <>
      <label className="field">
        <span>From</span>
        <select
          value={chosen}
          onChange={(event) => {
            setChosen(event.target.value);
            setText(event.target.value === mode ? given : "");
            if (event.target.value === "newest" || event.target.value === "oldest") onChange(event.target.value);
          }}
        >
          <option value="newest">newest</option>
          <option value="oldest">oldest</option>
          <option value="offset">an offset</option>
          <option value="time">a time</option>
          {mode === value && isPositioned(value) ? (
            <option value={value}>{value.startsWith("before:") ? "older page" : "newer page"}</option>
          ) : null}
        </select>
      </label>
      {chosen === "offset" && isAll ? (
        <p className="small muted">Offsets belong to one partition. Choose a partition first.</p>
      ) : null}
      {chosen === "offset" && !isAll ? (
        <div className="field">
          <label className="field">
            <span>Offset</span>
            <input
              inputMode="numeric"
              value={text}
              aria-invalid={isInvalid || error !== null}
              aria-describedby="from-error"
              onChange={(event) => setText(event.target.value)}
              onBlur={() => /^\d+$/.test(text) && onChange(text)}
              onKeyDown={(event) => event.key === "Enter" && /^\d+$/.test(text) && onChange(text)}
            />
          </label>
          {isInvalid ? (
            <span className="field-error" id="from-error">
              An offset must be a whole number.
            </span>
          ) : (
            <FieldError id="from-error" error={text === value ? error : null} />
          )}
        </div>
      ) : null}
      {chosen === "time" ? (
        <div className="field">
          <label className="field">
            <span>At or after ({zoneName()})</span>
            <input
              type="datetime-local"
              value={text}
              aria-invalid={error !== null}
              aria-describedby="from-error"
              onChange={(event) => {
                setText(event.target.value);
                const at = new Date(event.target.value).getTime();
                if (Number.isFinite(at)) onChange(`time:${at}`);
              }}
            />
          </label>
          <FieldError id="from-error" error={error} />
        </div>
      ) : null}
    </>
  );
}
