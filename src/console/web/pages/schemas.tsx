import { useQuery } from "@tanstack/react-query";
import { Link, useNavigate, useSearch } from "@tanstack/react-router";
import { useState } from "react";
import { detectSchemaType } from "../../../admin/registry/schema-choice";
import type { CompatibilityCheck, NewSchema, SchemaVersion, Subject, SubjectDetail, Topic } from "../../shapes";
import { hasWords } from "../../sort";
import { CompatibilityDialog } from "../schemas/compatibility-dialog";
import { SchemaDiff, SchemaText } from "../schemas/schema-text";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { EquivalentRequest } from "../ui/equivalent";
import { count, counted, DialogForm, Empty, ErrorNote, Loading, SearchField } from "../ui/parts";
import { useStatus } from "../ui/status";
import { type Column, Table } from "../ui/table";

export function Page() {
  const { subject } = useSearch({ from: "/schemas" });
  const status = useStatus();
  const readOnly = status.data?.readOnly ?? false;
  if (status.data !== undefined && status.data.schemaRegistry === null)
    return (
      <div className="page">
        <Empty title="No schema registry">
          <p>
            Start the console with <code>--schema-registry URL</code>.
          </p>
        </Empty>
      </div>
    );
  return subject === undefined ? (
    <List readOnly={readOnly} />
  ) : (
    <Detail key={subject} name={subject} readOnly={readOnly} />
  );
}

const COLUMNS: readonly Column<Subject>[] = [
  {
    title: "Subject",
    className: "name",
    cell: ({ name }) => (
      <Link to="/schemas" search={{ subject: name }}>
        {name}
      </Link>
    ),
  },
  { title: "Type", cell: ({ type }) => TYPES[type] ?? "–" },
  { title: "Latest version", isNumber: true, cell: ({ version }) => version ?? "–" },
];

const TYPES: Readonly<Record<string, string>> = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

function List({ readOnly }: { readOnly: boolean }) {
  const { q = "" } = useSearch({ from: "/schemas" });
  const navigate = useNavigate({ from: "/schemas" });
  const [adding, setAdding] = useState(false);
  const subjects = useQuery({ queryKey: ["subjects"], queryFn: () => ask<readonly Subject[]>("/api/subjects") });
  const shown = (subjects.data ?? []).filter(({ name }) => hasWords(name, q));
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Schemas</p>
          <h1>{subjects.data === undefined ? "Schemas" : counted(subjects.data.length, "subject")}</h1>
        </div>
        <div className="page-do">
          <SearchField
            value={q}
            onChange={(next) => void navigate({ search: next === "" ? {} : { q: next }, replace: true })}
          />
          <button type="button" className="primary" disabled={readOnly} onClick={() => setAdding(true)}>
            Register a schema
          </button>
        </div>
      </header>
      {subjects.isPending ? <Loading what="subjects" /> : null}
      <ErrorNote error={subjects.error} />
      {subjects.data === undefined ? null : shown.length === 0 ? (
        <Empty title={subjects.data.length === 0 ? "No subjects yet" : "No matching subjects"} />
      ) : (
        <div className="card list">
          <Table label="Subjects" columns={COLUMNS} rows={shown} rowKey={({ name }) => name} />
        </div>
      )}
      {adding ? <RegisterDialog subject="" latest={null} onClose={() => setAdding(false)} /> : null}
    </div>
  );
}

function Detail({ name, readOnly }: { name: string; readOnly: boolean }) {
  const [open, setOpen] = useState<"register" | "compatibility" | "delete" | null>(null);
  const [shown, setShown] = useState<number | null>(null);
  const [before, setBefore] = useState<number | null>(null);
  const subject = useQuery({
    queryKey: ["subject", name],
    queryFn: () => ask<SubjectDetail>(`/api/subjects/${encodeURIComponent(name)}`),
  });
  const versions = subject.data?.versions ?? [];
  const latest = versions.at(-1) ?? null;
  const current = versions.find(({ version }) => version === shown) ?? latest;
  const earlier = versions.filter(({ version }) => version < (current?.version ?? 0));
  const previous = earlier.at(-1)?.version;
  const old = versions.find(({ version }) => version === before) ?? null;
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">
            <Link to="/schemas" search={{}}>
              Schemas
            </Link>{" "}
            /
          </p>
          <h1>{name}</h1>
          {subject.data === undefined ? null : (
            <p className="lede">
              {count(versions.length)} {versions.length === 1 ? "version" : "versions"}
              {subject.data.compatibility === "" ? "" : ` · compatibility ${subject.data.compatibility}`}
              {["", "NONE"].includes(subject.data.globalCompatibility)
                ? ""
                : ` (the registry's global level is ${subject.data.globalCompatibility})`}
              <SubjectTopic subject={name} />
            </p>
          )}
        </div>
        <div className="page-do">
          <button
            type="button"
            className="primary"
            disabled={readOnly || latest === null}
            onClick={() => setOpen("register")}
          >
            Register a new version
          </button>
          <button type="button" disabled={readOnly || latest === null} onClick={() => setOpen("compatibility")}>
            Change compatibility …
          </button>
          <button type="button" className="danger" disabled={readOnly} onClick={() => setOpen("delete")}>
            Delete …
          </button>
        </div>
      </header>
      {subject.isPending ? <Loading what={name} /> : null}
      <ErrorNote error={subject.error} />
      {current === latest ? <Warnings texts={subject.data?.warnings} /> : null}
      {current === null ? null : (
        <section className="card schema" aria-label="Definition">
          <div className="page-do">
            <label className="field">
              <span>Version</span>
              <select
                value={current.version}
                onChange={({ target }) => {
                  setShown(Number(target.value));
                  setBefore(null);
                }}
              >
                {versions.map(({ version }) => (
                  <option key={version}>{version}</option>
                ))}
              </select>
            </label>
            <label className="field">
              <span>Compare with</span>
              <select
                value={old?.version ?? ""}
                disabled={earlier.length === 0}
                onChange={({ target }) => setBefore(target.value === "" ? null : Number(target.value))}
              >
                <option value="">–</option>
                {earlier.map(({ version }) => (
                  <option key={version}>{version}</option>
                ))}
              </select>
            </label>
            {previous === undefined || old !== null ? null : (
              <button type="button" className="quiet" onClick={() => setBefore(previous)}>
                Show the changes since version {previous}
              </button>
            )}
          </div>
          <div className="record-part">
            {old === null ? (
              <SchemaText text={current.descriptor ?? current.schema} />
            ) : (
              <SchemaDiff before={old.descriptor ?? old.schema} after={current.descriptor ?? current.schema} />
            )}
          </div>
          <p className="small muted">
            {TYPES[current.type] ?? current.type}, schema id {current.id}
            {current.descriptor === undefined ? "" : ", registered as a binary descriptor"}
            {current.references.map((each, index) => (
              <span key={each.name}>
                , {index === 0 ? "references " : ""}
                {each.name} (
                <Link to="/schemas" search={{ subject: each.subject }}>
                  {each.subject}
                </Link>{" "}
                {each.version})
              </span>
            ))}
          </p>
        </section>
      )}
      {open === "register" ? <RegisterDialog subject={name} latest={latest} onClose={() => setOpen(null)} /> : null}
      {open === "compatibility" ? (
        <CompatibilityDialog subject={name} current={subject.data?.compatibility ?? ""} onClose={() => setOpen(null)} />
      ) : null}
      {open === "delete" ? <DeleteSubjectDialog name={name} onClose={() => setOpen(null)} /> : null}
    </div>
  );
}

function Warnings({ texts = [] }: { texts: readonly string[] | undefined }) {
  return texts.map((text) => (
    <p key={text} className="note is-amber" role="status">
      {text}
    </p>
  ));
}

/** Links to the topic whose keys or values the subject describes, if that topic exists. */
function SubjectTopic({ subject }: { subject: string }) {
  const [, topic, part] = /^(?::[^:]*:)?(.+)-(key|value)$/.exec(subject) ?? [];
  const topics = useQuery({
    queryKey: ["topics"],
    queryFn: () => ask<readonly Topic[]>("/api/topics"),
    enabled: topic !== undefined,
  });
  if (!topics.data?.some(({ name }) => name === topic)) return null;
  return (
    <>
      {" "}
      · {part}s of topic{" "}
      <Link to="/topics" search={{ topic }}>
        {topic}
      </Link>
    </>
  );
}

interface RegisterDialogProps {
  /** Subject to which a schema is added; "" if the user enters a new subject. */
  readonly subject: string;
  readonly latest: SchemaVersion | null;
  onClose(): void;
}

/** Renders a dialog that registers a schema after checking its compatibility. */
function RegisterDialog({ subject, latest, onClose }: RegisterDialogProps) {
  const navigate = useNavigate();
  const [typedName, setName] = useState(subject);
  // No serializer would find a new subject with a space around its name, and no list would show why.
  const name = subject || typedName.trim();
  const [chosenType, setType] = useState((latest?.type ?? null) as NewSchema["type"] | null);
  const [schema, setSchema] = useState(latest?.schema ?? "");
  const type = chosenType ?? detectSchemaType(schema) ?? "AVRO";
  const [referenceLines, setReferenceLines] = useState(
    (latest?.references ?? []).map((each) => `${each.name}=${each.subject}:${each.version}`).join("\n"),
  );
  const { references, problem } = parseReferences(referenceLines);
  const request: NewSchema = { type, schema, references };
  const path = `/subjects/${encodeURIComponent(name)}`;
  const validRequest = (): NewSchema => {
    if (problem !== null) throw new Error(problem);
    return request;
  };
  // The result of a check is shown only while the form's input is unchanged.
  const check = useQuery({
    queryKey: ["schema-check", name, type, schema, referenceLines],
    queryFn: () => ask<CompatibilityCheck>(`/api${path}/check`, validRequest()),
    enabled: false,
    gcTime: 0,
  });
  const register = useChange(
    async (send) => {
      const { knownVersion } = await send<{ knownVersion: number | null }>(`/api${path}/versions`, validRequest());
      if (knownVersion !== null)
        throw new Error(`This is already version ${knownVersion} of ${name}, so nothing has changed.`);
    },
    async () => {
      onClose();
      await navigate({ to: "/schemas", search: { subject: name } });
    },
  );
  const isIncomplete = name === "" || schema.trim() === "";
  return (
    <DialogForm
      title={subject === "" ? "Register a schema" : `Register a new version of ${subject}`}
      action="Register"
      isIncomplete={isIncomplete}
      work={register}
      onClose={onClose}
    >
      <div className="field-row">
        <label className="field">
          <span>Subject</span>
          <input
            value={typedName}
            placeholder="orders-value"
            disabled={subject !== ""}
            onChange={(event) => setName(event.target.value)}
          />
        </label>
        <label className="field">
          <span>Type</span>
          <select value={type} onChange={(event) => setType(event.target.value as NewSchema["type"])}>
            {Object.entries(TYPES).map(([value, label]) => (
              <option key={value} value={value}>
                {label}
              </option>
            ))}
          </select>
        </label>
      </div>
      <div className="field">
        <label htmlFor="new-schema">Schema</label>
        <textarea
          id="new-schema"
          rows={12}
          className="mono"
          value={schema}
          onChange={(event) => setSchema(event.target.value)}
          spellCheck={false}
        />
      </div>
      <div className="field">
        <label htmlFor="new-references">References (one NAME=SUBJECT:VERSION per line)</label>
        <textarea
          id="new-references"
          rows={2}
          className="mono"
          value={referenceLines}
          placeholder="com.acme.Address=address:1"
          onChange={(event) => setReferenceLines(event.target.value)}
          spellCheck={false}
        />
      </div>
      <button type="button" disabled={isIncomplete || check.isFetching} onClick={() => void check.refetch()}>
        Check compatibility
      </button>
      <ErrorNote error={check.error} />
      {check.data === undefined ? null : (
        <div className={check.data.isCompatible ? "note" : "note is-red"} role="status">
          {check.data.isCompatible ? "Compatible." : "Not compatible."}
          {check.data.messages.map((each) => (
            <p key={each}>{each}</p>
          ))}
        </div>
      )}
      <Warnings texts={check.data?.warnings} />
      {isIncomplete || problem !== null ? null : (
        <EquivalentRequest
          service="schemaRegistry"
          method="POST"
          path={`${path}/versions`}
          body={{ schemaType: type, schema, references }}
        />
      )}
    </DialogForm>
  );
}

/**
 * Parses one reference per line. `problem` names the first invalid line, or is null if all lines
 * are valid.
 */
function parseReferences(text: string) {
  const references: NewSchema["references"][number][] = [];
  for (const line of text.split("\n").map((each) => each.trim())) {
    if (line === "") continue;
    const [, name, subject, version] = /^(.+?)\s*=\s*(.+):(-1|\d+)$/.exec(line) ?? [];
    if (name === undefined) return { references, problem: `“${line}” is not NAME=SUBJECT:VERSION.` };
    references.push({ name, subject, version: Number(version) });
  }
  return { references, problem: null };
}

function DeleteSubjectDialog({ name, onClose }: { name: string; onClose(): void }) {
  const navigate = useNavigate();
  const [typed, setTyped] = useState("");
  const work = useChange(async (send) => {
    await send(`/api/subjects/${encodeURIComponent(name)}/delete`, { typed });
    await navigate({ to: "/schemas", search: {} });
  });
  return (
    <DialogForm
      title={`Delete ${name}`}
      action="Delete it"
      isDanger
      isIncomplete={typed !== name}
      work={work}
      onClose={onClose}
    >
      <p>
        Producers can no longer look up this subject. Existing records can still be decoded, because the schemas keep
        their ids. Type its name to confirm.
      </p>
      <label className="field">
        <span>Name</span>
        <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
      </label>
      <EquivalentRequest service="schemaRegistry" method="DELETE" path={`/subjects/${encodeURIComponent(name)}`} />
    </DialogForm>
  );
}
