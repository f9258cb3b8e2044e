import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { originText } from "../../../admin/dead-letters/context";
import {
  type ErrorGroup,
  type LetterState,
  OTHER_ERRORS,
  placeText,
  STATE_NAMES,
} from "../../../admin/dead-letters/reports";
import type { LetterSelection, ShownLetter } from "../../dead-letter-shapes";
import { Problems } from "../messages/all-partitions";
import { previewText } from "../messages/field-text";
import { count, counted, Dialog, Empty, ErrorNote, Loading } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { formatTime } from "../ui/time";
import { CONTROLS, withControls } from "./controls";
import { LetterDetails } from "./letter-details";
import { listLetters } from "./requests";
import { SendLettersDialog } from "./send-dialog";

/** Shows a topic's dead letters by error, and lets the user send them back. */
export function DeadLettersTab({ topic, readOnly }: { topic: string; readOnly: boolean }) {
  const [selection, setSelection] = useState<LetterSelection>({ topic, filter: {} });
  const [checked, setChecked] = useState<readonly string[]>([]);
  const [open, setOpen] = useState<{ selection: LetterSelection; letter: ShownLetter | undefined } | null>(null);
  const { data, error, isFetching, refetch } = useQuery({
    queryKey: ["dead-letters", selection],
    queryFn: () => listLetters(selection),
    placeholderData: keepPreviousData,
    refetchOnWindowFocus: false,
    retry: false,
  });
  const select = (next: LetterSelection): void => {
    if (JSON.stringify(next) === JSON.stringify(selection)) void refetch();
    setSelection(next);
    setChecked([]);
  };
  const openRecords = (records: readonly string[]): void => {
    const letter = data?.letters.find(({ record }) => records.length === 1 && placeText(record) === records[0]);
    setOpen({ selection: { topic, filter: {}, headerNames: selection.headerNames, records }, letter });
  };
  const placeCell = (place: string) => (
    <span className="check">
      <input
        type="checkbox"
        aria-label={`Select ${place}`}
        checked={checked.includes(place)}
        onChange={({ target }) =>
          setChecked(target.checked ? [...checked, place] : checked.filter((each) => each !== place))
        }
      />
      <button type="button" aria-label={`Open ${place}`} onClick={() => openRecords([place])}>
        {place}
      </button>
    </span>
  );
  const onSent = (): void => setChecked([]);
  return (
    <>
      <FilterForm onSubmit={(chosen) => select({ topic, ...chosen })} />
      <ErrorNote error={error} />
      {data?.ledgerProblem ? <p className="note is-amber">{withControls(data.ledgerProblem)}</p> : null}
      <Problems problems={data?.notes.map(withControls) ?? []} tone="amber" />
      {data?.unread ? (
        <p className="note is-amber">
          The counts omit {counted(data.unread, "offset")} of this large topic. <code>holdfast dlq list</code> reads
          all.
        </p>
      ) : null}
      {data?.groups.length === 0 ? <Empty title="No dead letters found" /> : null}
      {data?.groups.length ? (
        <>
          <ErrorGroups
            groups={data.groups}
            chosen={selection.errorGroup}
            onChoose={(errorGroup) => select({ ...selection, errorGroup })}
          />
          <div className="card letters">
            <header>
              <h2>{counted(data.total, "dead letter")}</h2>
              {data.total > data.letters.length ? (
                <span className="tag">the first {data.letters.length} are shown</span>
              ) : null}
              <button
                type="button"
                className="primary"
                disabled={readOnly}
                onClick={() => (checked.length > 0 ? openRecords(checked) : setOpen({ selection, letter: undefined }))}
              >
                Send {checked.length > 0 ? `${checked.length} selected` : "these"} back …
              </button>
            </header>
            <Table
              label="Dead letters"
              columns={[{ title: "Record", cell: ({ record }) => placeCell(placeText(record)) }, ...COLUMNS]}
              rows={data.letters}
              rowKey={({ record }) => placeText(record)}
            />
          </div>
        </>
      ) : null}
      {isFetching ? <Loading what="the dead letters" /> : null}
      {open === null ? null : readOnly && open.letter !== undefined ? (
        <Dialog title={`Dead letter ${placeText(open.letter.record)}`} onClose={() => setOpen(null)}>
          <LetterDetails {...open.letter} />
        </Dialog>
      ) : (
        <SendLettersDialog {...open} onSent={onSent} onClose={() => setOpen(null)} />
      )}
    </>
  );
}

const COLUMNS: readonly Column<ShownLetter>[] = [
  {
    title: "State",
    cell: ({ state }) => STATE_NAMES[state],
    className: ({ state }) => (state === "sent" ? "muted" : state === "waiting" ? "" : "warn"),
  },
  { title: "Time", cell: ({ record }) => formatTime(record.timestamp), isWideOnly: true },
  { title: "Origin", cell: ({ context }) => (context === null ? "unknown" : originText(context)), isWideOnly: true },
  { title: "Key", cell: ({ record: { key } }) => key && previewText(key, 30), className: "mono", isWideOnly: true },
  {
    title: "Value",
    cell: ({ record: { value } }) => (value === null ? "null" : previewText(value, 70)),
    className: "mono",
  },
];

function FilterForm({ onSubmit }: { onSubmit(chosen: Omit<LetterSelection, "topic">): void }) {
  const [contains, setContains] = useState("");
  const [where, setWhere] = useState("");
  const [names, setNames] = useState("");
  return (
    <form
      className="field-row"
      onSubmit={(event) => {
        event.preventDefault();
        const filter = { ...(contains === "" ? {} : { contains }), ...(where.trim() === "" ? {} : { where: [where] }) };
        onSubmit({ filter, headerNames: names.match(/[^\s,]+/g) ?? undefined });
      }}
    >
      <label className="field">
        <span>Text in record or error</span>
        <input value={contains} onChange={({ target }) => setContains(target.value)} />
      </label>
      <label className="field">
        <span>Condition</span>
        <input
          value={where}
          placeholder="json.total > 100"
          spellCheck={false}
          onChange={({ target }) => setWhere(target.value)}
        />
      </label>
      <label className="field">
        <span>{CONTROLS.headers}</span>
        <input
          value={names}
          placeholder="topic=src message=why"
          spellCheck={false}
          onChange={({ target }) => setNames(target.value)}
        />
      </label>
      <button type="submit">Search</button>
    </form>
  );
}

interface ErrorGroupsProps {
  readonly groups: readonly ErrorGroup[];
  readonly chosen: string | undefined;
  onChoose(error: string | undefined): void;
}

function ErrorGroups({ groups, chosen, onChoose }: ErrorGroupsProps) {
  const choice = (error: string | undefined, members: readonly ErrorGroup[]) => {
    const counts = Object.entries(STATE_NAMES).flatMap(([state, name]) => {
      const sum = members.reduce((all, group) => all + group[state as LetterState], 0);
      return sum === 0 ? [] : `${count(sum)} ${name}`;
    });
    const first = formatTime(Math.min(...members.map((each) => each.firstTimestamp)));
    const last = formatTime(Math.max(...members.map((each) => each.lastTimestamp)));
    return (
      <label key={error ?? ""}>
        <input
          type="radio"
          name="error"
          checked={error === chosen}
          disabled={error === OTHER_ERRORS}
          onChange={() => onChoose(error)}
        />
        <span>{error ?? "All errors"}</span> <span className="tag">{counts.join(", ")}</span>{" "}
        <span className="small muted times">
          {first === last ? `At ${first}` : `First at ${first}, last at ${last}`}
        </span>
      </label>
    );
  };
  return (
    <div className="card error-groups" role="radiogroup" aria-label="Errors">
      {choice(undefined, groups)}
      {groups.map((group) => choice(group.error, [group]))}
    </div>
  );
}
