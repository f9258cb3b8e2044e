import { useQuery } from "@tanstack/react-query";
import { useNavigate, useSearch } from "@tanstack/react-router";
import { createContext, useMemo, useState } from "react";
import {
  importsOf,
  isNumberFormat,
  NUMBER_FORMATS,
  type PartFormat,
  type PartFormats,
  type SchemaFormat,
} from "../../../admin/search/part-formats";
import { isJson } from "../../../schemas/json-text";
import type { SchemaPart } from "../../../schemas/schema-id";
import { useAction } from "../ui/act";
import { ask } from "../ui/api";
import { backend } from "../ui/backend";
import { CLUSTER_PATH } from "../ui/chosen-cluster";
import { loadPreference, savePreference } from "../ui/keep";
import { Dialog, ErrorNote } from "../ui/parts";
import { readTextFile } from "../ui/text-file";

const PARTS = ["key", "value"] as const;

export const FormatsContext = createContext<PartFormats>({});

interface ChosenFormats {
  readonly formats: PartFormats;
  /** Sentences about formats that the URL names, but this browser lacks. */
  readonly missing: readonly string[];
  choose(part: SchemaPart, format: PartFormat | undefined): void;
}

function nameOf(format: PartFormat | undefined): string | undefined {
  return typeof format === "object" ? format?.files?.[0]?.name : format;
}

/** Returns a topic's formats. The browser remembers them, and the URL has their names for links. */
export function useFormats(topic: string): ChosenFormats {
  const { keys, values } = useSearch({ from: "/topics" });
  const navigate = useNavigate({ from: "/topics" });
  const preference = `formats${CLUSTER_PATH}/${topic}`;
  const [saved, setSaved] = useState((): PartFormats => {
    const text = loadPreference(preference) ?? "";
    return isJson(text) ? Object(JSON.parse(text)) : {};
  });
  const formats = useMemo(() => {
    const resolve = (named: string | undefined, own: PartFormat | undefined): PartFormat | undefined =>
      isNumberFormat(named) ? named : named === undefined || named === nameOf(own) ? own : undefined;
    return { key: resolve(keys, saved.key), value: resolve(values, saved.value) };
  }, [keys, values, saved]);
  const lacking = [formats.key ? undefined : keys, formats.value ? undefined : values];
  return {
    formats,
    missing: [...new Set(lacking)].flatMap((name) =>
      name ? `This link reads records with ${name}. Choose that file under “Read as”.` : [],
    ),
    choose(part, format) {
      const next = { ...formats, [part]: format };
      setSaved(next);
      savePreference(preference, JSON.stringify(next));
      void navigate({
        search: (old) => ({ ...old, [`${part}s`]: nameOf(format), record: undefined }),
        replace: true,
        resetScroll: false,
      });
    },
  };
}

/** Lets the user read keys and values as numbers, or with a schema file. */
export function ReadAs({ formats, choose }: ChosenFormats) {
  const [isOpen, setOpen] = useState(false);
  const names = PARTS.flatMap((part) => nameOf(formats[part]) ?? []);
  return (
    <>
      <button type="button" className="read-as" onClick={() => setOpen(true)}>
        Read as {names.join(", ") || "…"}
      </button>
      {isOpen ? (
        <Dialog title="Read keys and values as" onClose={() => setOpen(false)}>
          <form className="form" method="dialog">
            {PARTS.map((part) => (
              <FormatFields key={part} part={part} format={formats[part]} onChange={(format) => choose(part, format)} />
            ))}
            <p className="small muted">
              Numbers are big-endian, as Java's serializers write them. Searches use these formats too, and this browser
              remembers them for the topic.
            </p>
            <button type="submit" className="primary">
              Done
            </button>
          </form>
        </Dialog>
      ) : null}
    </>
  );
}

interface FormatFieldsProps {
  readonly part: SchemaPart;
  readonly format: PartFormat | undefined;
  onChange(format: PartFormat | undefined): void;
}

function FormatFields({ part, format, onChange }: FormatFieldsProps) {
  const schema = typeof format === "object" ? format : undefined;
  const [kind, setKind] = useState(schema ? "schema" : (nameOf(format) ?? ""));
  const { error, act } = useAction();
  const { data: messages = [] } = useQuery({
    queryKey: ["schema-messages", schema?.files],
    queryFn: () => (schema ? fetchMessages(schema) : []),
  });
  const load = async (chosen: readonly File[]): Promise<void> => {
    if (chosen.length === 0) return;
    const next = await readFiles(chosen);
    await fetchMessages(next);
    onChange(next);
  };
  return (
    <>
      <div className="field-row format-row">
        <label className="field">
          <span>{part === "key" ? "Keys" : "Values"}</span>
          <select
            value={kind}
            onChange={({ target: { value } }) => {
              setKind(value);
              onChange(isNumberFormat(value) ? value : undefined);
            }}
          >
            <option value="">automatic</option>
            {NUMBER_FORMATS.map((each) => (
              <option key={each}>{each}</option>
            ))}
            {backend.isInPage ? null : <option value="schema">{nameOf(schema) ?? "a schema file"}</option>}
          </select>
        </label>
        {kind === "schema" ? (
          <label className="field wide">
            <span>.avsc, or .proto with its imports</span>
            <input
              type="file"
              accept=".avsc,.proto"
              multiple
              onChange={({ target }) => void act(() => load([...(target.files ?? [])]))}
            />
          </label>
        ) : null}
        {schema === undefined || messages.length < 2 ? null : (
          <label className="field">
            <span>Message</span>
            <select value={schema.message} onChange={({ target }) => onChange({ ...schema, message: target.value })}>
              {messages.map((each) => (
                <option key={each}>{each}</option>
              ))}
            </select>
          </label>
        )}
      </div>
      <ErrorNote error={kind === "schema" ? error : null} />
    </>
  );
}

/** Returns the messages of a Protobuf schema. Throws if a schema is invalid. */
async function fetchMessages(value: SchemaFormat): Promise<string[]> {
  return (await ask<{ value: string[] }>("/api/messages/formats", { formats: { value } })).value;
}

/** Reads the files, and puts first the one that no other imports. */
async function readFiles(chosen: readonly File[]): Promise<SchemaFormat> {
  const files = await Promise.all(chosen.map(async (file) => ({ name: file.name, text: await readTextFile(file) })));
  const imported = new Set(files.flatMap(({ text }) => importsOf(text).map((path) => path.split("/").at(-1))));
  return { files: files.sort((a, b) => Number(imported.has(a.name)) - Number(imported.has(b.name))) };
}
