import { type ReactNode, useMemo, useState } from "react";
import { equalityCondition, pathText } from "../../../admin/search/condition";
import { indentedLines } from "../../../schemas/json-text";
import { ColumnButton, FindButton } from "./find-button";

/** Shows indented JSON in colours. Each object and array can be folded. */
export function JsonView({ indented }: { indented: string }) {
  const lines = useMemo(() => indentedLines(indented), [indented]);
  const [folded, setFolded] = useState<ReadonlySet<number>>(new Set());
  const toggle = (index: number): void => {
    const next = new Set(folded);
    if (!next.delete(index)) next.add(index);
    setFolded(next);
  };
  const shown: ReactNode[] = [];
  /** Names that lead to the current line; null for an item of an array. */
  const path: (string | null)[] = [];
  for (let at = 0; at < lines.length; at++) {
    const index = at;
    const { indent, name, value, kind, comma, closedAt } = lines[index];
    if (indent !== "")
      path.splice(indent.length / 2 - 1, path.length, name === "" ? null : (JSON.parse(name) as string));
    const isFolded = folded.has(index);
    if (isFolded && closedAt !== null) at = closedAt;
    shown.push(
      <span
        key={index}
        className="json-line"
        style={{ paddingLeft: `${indent.length + 2}ch`, textIndent: `-${indent.length + 2}ch` }}
      >
        {closedAt === null ? null : (
          <button
            type="button"
            aria-label={`Fold ${name || `line ${index + 1}`}`}
            aria-expanded={!isFolded}
            onClick={() => toggle(index)}
          />
        )}
        {indent}
        {name === "" ? null : (
          <>
            <ColumnButton path={pathText("json", path)}>
              <span className="json-name">{name}</span>
            </ColumnButton>
            :{" "}
          </>
        )}
        <FindButton condition={kind === "bracket" ? null : equalityCondition("json", path, value)}>
          <span className={`json-${kind}`}>{value}</span>
        </FindButton>
        {isFolded ? ` … ${lines[at].value}${lines[at].comma}` : comma}
        {at < lines.length - 1 ? "\n" : ""}
      </span>,
    );
  }
  return <pre className="json">{shown}</pre>;
}
