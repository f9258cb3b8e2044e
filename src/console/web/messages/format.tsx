import { useQuery } from "@tanstack/react-query";
import type { InputFormat, SchemaChoice, SchemaVersion } from "../../shapes";
import { useSubjectNames } from "../topics/topic-schemas";
import { ask } from "../ui/api";
import { ErrorNote } from "../ui/parts";
import { useStatus } from "../ui/status";

interface FormatFieldProps {
  readonly part: "key" | "value";
  readonly topic: string;
  /** Null if the user has yet to choose one. */
  readonly format: InputFormat | null;
  /** Whether a schema registry is configured. */
  readonly hasRegistry: boolean;
  onChange(format: InputFormat): void;
}

const SCHEMA = "schema:";

/**
 * Returns the default formats for a topic's keys and values: the topic's own schemas in the registry, because consumers
 * expect them, or else text. A format is null while it is unknown whether the topic has a schema.
 */
export function useDefaultFormats(topic: string) {
  const status = useStatus();
  const hasRegistry = (status.data?.schemaRegistry ?? null) !== null;
  const subjects = useSubjectNames(hasRegistry);
  // A list from an earlier page may lack a schema that has been registered since.
  const isLoading = status.isLoading || (hasRegistry && subjects.isFetching && !subjects.isFetchedAfterMount);
  const isKnown = hasRegistry ? subjects.isSuccess : status.data !== undefined;
  const formatOf = (part: FormatFieldProps["part"]): InputFormat | null => {
    const subject = `${topic}-${part}`;
    if (subjects.data?.some(({ name }) => name === subject)) return { subject, version: "latest" };
    return isKnown ? "text" : null;
  };
  return { key: formatOf("key"), value: formatOf("value"), isLoading, error: subjects.error };
}

/**
 * Renders the fields for choosing how a key or value is encoded: as text, as JSON, or with a schema
 * from the registry.
 */
export function FormatField({ part, topic, format, hasRegistry, onChange }: FormatFieldProps) {
  const subjects = useSubjectNames(hasRegistry);
  const names = (subjects.data ?? []).map(({ name }) => name);
  // This subject belongs to the topic under Confluent's default naming strategy.
  const own = names.filter((name) => name === `${topic}-${part}`);
  const others = names.filter((name) => !own.includes(name));
  const title = part === "key" ? "Key" : "Value";
  const choose = (chosen: string): void => {
    if (chosen === "text" || chosen === "json") onChange(chosen);
    else onChange({ subject: chosen.slice(SCHEMA.length), version: "latest" });
  };
  return (
    <>
      <label className="field">
        <span>{title} as</span>
        <select
          value={format === null ? "" : typeof format === "string" ? format : SCHEMA + format.subject}
          onChange={(event) => choose(event.target.value)}
        >
          {format === null ? (
            <option value="" disabled>
              choose …
            </option>
          ) : null}
          <option value="text">text</option>
          <option value="json">JSON</option>
          <Schemas label="Schema of this topic" names={own} />
          <Schemas label={own.length === 0 ? "Schemas" : "Other schemas"} names={others} />
        </select>
      </label>
      {format === null || typeof format === "string" ? null : (
        <SchemaFields title={title} choice={format} onChange={onChange} />
      )}
    </>
  );
}

function Schemas({ label, names }: { label: string; names: readonly string[] }) {
  return names.length === 0 ? null : (
    <optgroup label={label}>
      {names.map((name) => (
        <option key={name} value={SCHEMA + name}>
          {name}
        </option>
      ))}
    </optgroup>
  );
}

interface SchemaFieldsProps {
  /** Title of the fields: "Key" or "Value". */
  readonly title: string;
  readonly choice: SchemaChoice;
  onChange(format: InputFormat): void;
}

/**
 * Lets the user choose the version of a subject, and the message type if a Protobuf schema has
 * several.
 */
function SchemaFields({ title, choice, onChange }: SchemaFieldsProps) {
  const { versions, error } = useVersions(choice.subject);
  const latest = versions.at(-1)?.version;
  const { messages = [] } = chosenVersion(versions, choice) ?? {};
  return (
    <>
      <label className="field">
        <span>{title} version</span>
        <select
          value={choice.version}
          onChange={({ target }) =>
            onChange({ subject: choice.subject, version: target.value === "latest" ? "latest" : Number(target.value) })
          }
        >
          <option value="latest">latest{latest === undefined ? "" : ` (${latest})`}</option>
          {versions.map(({ version }) => (
            <option key={version}>{version}</option>
          ))}
        </select>
      </label>
      {messages.length < 2 ? null : (
        <label className="field">
          <span>{title} message</span>
          <select
            value={choice.message ?? messages[0]}
            onChange={({ target }) => onChange({ ...choice, message: target.value })}
          >
            {messages.map((each) => (
              <option key={each}>{each}</option>
            ))}
          </select>
        </label>
      )}
      <ErrorNote error={error} />
    </>
  );
}

/** Shows the chosen schema, so that the user knows what data to enter. */
export function SchemaText({ title, format }: { title: string; format: InputFormat }) {
  return typeof format === "string" ? null : <VersionText title={title} choice={format} />;
}

function VersionText({ title, choice }: { title: string; choice: SchemaChoice }) {
  const { versions } = useVersions(choice.subject);
  const chosen = chosenVersion(versions, choice);
  return chosen === undefined ? null : (
    <details>
      <summary>
        {title}: schema of {choice.subject}, version {chosen.version}
      </summary>
      <pre className="wrapped">{chosen.descriptor ?? chosen.schema}</pre>
    </details>
  );
}

function useVersions(subject: string): { readonly versions: readonly SchemaVersion[]; readonly error: Error | null } {
  const { data, error } = useQuery({
    queryKey: ["subject", subject],
    queryFn: () => ask<{ versions: readonly SchemaVersion[] }>(`/api/subjects/${encodeURIComponent(subject)}`),
  });
  return { versions: data?.versions ?? [], error };
}

function chosenVersion(versions: readonly SchemaVersion[], { version }: SchemaChoice): SchemaVersion | undefined {
  return version === "latest" ? versions.at(-1) : versions.find((each) => each.version === version);
}
