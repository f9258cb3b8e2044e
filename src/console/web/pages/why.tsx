import { useQuery } from "@tanstack/react-query";
import { Link, useNavigate, useSearch } from "@tanstack/react-router";
import { useId, useState } from "react";
import type { Explanation } from "../../../admin/reports";
import type { Topic } from "../../shapes";
import { ask } from "../ui/api";
import { Equivalent } from "../ui/equivalent";
import { ErrorNote, withCode } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { MAX_LISTED } from "../ui/typed-choice";

/** The question, as it appears in the page's URL. */
type Question = Readonly<Record<"group" | "topic" | "partition" | "offset", string>>;
type Finding = Explanation["evidence"][number];

const COLUMNS: readonly Column<Finding>[] = [
  { title: "Request", cell: ({ request }) => request },
  { title: "Found", className: "place", cell: ({ found }) => found },
];

/** Explains why a consumer group has not received a record. */
export function Page() {
  const { group = "", topic = "", partition = "0", offset = "" } = useSearch({ from: "/why" });
  const navigate = useNavigate({ from: "/why" });
  const question = { group, topic, partition, offset };
  const query = new URLSearchParams(question).toString();
  const answer = useQuery({
    queryKey: ["why", query],
    queryFn: () => ask<Explanation>(`/api/why?${query}`),
    enabled: Object.values(question).every((value) => value !== ""),
    gcTime: 0,
    retry: false,
    refetchOnWindowFocus: false,
  });
  const submit = (next: Question): void => {
    if (new URLSearchParams(next).toString() === query) void answer.refetch();
    else void navigate({ search: next });
  };
  const explanation = answer.isFetching || answer.isError ? undefined : answer.data;
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Why</p>
          <h1>Why has a record not arrived?</h1>
          <p className="lede">Name a consumer group and a record. The brokers' responses show what is in the way.</p>
        </div>
      </header>
      <QuestionForm asked={question} onSubmit={submit} />
      <ErrorNote error={answer.isFetching ? null : answer.error} />
      <div role="status">
        {answer.isFetching ? (
          <p className="muted">Checking … If the group is reading, this takes a few seconds.</p>
        ) : null}
        {explanation === undefined ? null : (
          <p className="why" data-reason={explanation.reason}>
            {withCode(explanation.message)}
          </p>
        )}
      </div>
      {explanation === undefined ? null : <Evidence question={question} findings={explanation.evidence} />}
    </div>
  );
}

function QuestionForm({ asked, onSubmit }: { asked: Question; onSubmit(question: Question): void }) {
  /** The user's edits, which are discarded when the URL changes. */
  const [edited, setEdited] = useState({ base: "", question: asked });
  const base = JSON.stringify(asked);
  const question = edited.base === base ? edited.question : asked;
  const groups = useQuery({ queryKey: ["groups"], queryFn: () => ask<readonly { group: string }[]>("/api/groups") });
  const topics = useQuery({ queryKey: ["topics"], queryFn: () => ask<readonly Topic[]>("/api/topics") });
  const field = (name: keyof Question) => ({
    value: question[name],
    onChange: (value: string) => setEdited({ base, question: { ...question, [name]: value } }),
  });
  return (
    <form
      className="card field-row"
      aria-label="Group and record"
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit(question);
      }}
    >
      <NameField label="Group" names={groups.data?.map(({ group }) => group) ?? []} {...field("group")} />
      <NameField label="Topic" names={topics.data?.map(({ name }) => name) ?? []} {...field("topic")} />
      <NumberField label="Partition" {...field("partition")} />
      <NumberField label="Offset" {...field("offset")} />
      <button type="submit" className="primary">
        Explain
      </button>
    </form>
  );
}

interface FieldProps {
  readonly label: string;
  readonly value: string;
  onChange(value: string): void;
}

/**
 * Renders a field that suggests `names`. The field accepts any name, because a wrong name may be
 * the reason why the record was not received.
 */
function NameField({ label, value, names, onChange }: FieldProps & { readonly names: readonly string[] }) {
  const id = useId();
  const suggested = names.filter((name) => name.includes(value)).slice(0, MAX_LISTED);
  return (
    <label className="field">
      <span>{label}</span>
      <input
        required
        list={id}
        value={value}
        autoComplete="off"
        spellCheck={false}
        onChange={(event) => onChange(event.target.value)}
      />
      <datalist id={id}>
        {suggested.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </label>
  );
}

function NumberField({ label, value, onChange }: FieldProps) {
  return (
    <label className="field">
      <span>{label}</span>
      <input required type="number" min={0} value={value} onChange={(event) => onChange(event.target.value)} />
    </label>
  );
}

function Evidence({ question, findings }: { question: Question; findings: readonly Finding[] }) {
  const { group, topic, partition, offset } = question;
  return (
    <section className="card" aria-label="Evidence">
      <header>
        <h2>Evidence</h2>
      </header>
      <Table label="Requests and what they found" columns={COLUMNS} rows={findings} rowKey={({ found }) => found} />
      <p>
        <Link to="/topics" search={{ topic, tab: "messages", partition, from: offset }}>
          Show the record
        </Link>
        {" · "}
        <Link to="/groups" search={{ group }}>
          Show the group
        </Link>
      </p>
      <Equivalent words={["why", `${topic}:${partition}@${offset}`, "--group", group]} />
    </section>
  );
}
