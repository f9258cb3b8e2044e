import { useState } from "react";
import { isTruncated } from "../../record-search";
import type { Message } from "../../shapes";
import { CopyButton } from "../ui/copy-button";
import { counted, Dialog } from "../ui/parts";
import { saveFile } from "../ui/save-file";
import { toSpreadsheetText } from "./field-text";

/** Copies or saves the listed records. Both leave out those that are not committed, because an import would commit them. */
export function ExportButtons({ records: listed, fileName }: { records: readonly Message[]; fileName: string }) {
  const [isAsking, setIsAsking] = useState(false);
  const records = listed.filter(({ transaction }) => transaction === undefined);
  if (records.length === 0) return null;
  const cut = records.filter((each) => isTruncated(each) || each.headers.some(({ value }) => value?.cut)).length;
  const save = (): void => {
    saveFile(fileName, "application/jsonl", records.map((record) => `${JSON.stringify(record)}\n`).join(""));
    setIsAsking(false);
  };
  return (
    <>
      <span className="buttons exports">
        <CopyButton
          label={
            <>
              Copy<span className="is-wide-only"> as a table</span>
            </>
          }
          text={() => toSpreadsheetText(records)}
        />
        <button type="button" onClick={cut === 0 ? save : () => setIsAsking(true)}>
          Export<span className="is-wide-only"> JSON lines</span>
        </button>
      </span>
      {isAsking ? (
        <Dialog title="Export incomplete records?" onClose={() => setIsAsking(false)}>
          <div className="form">
            <p>
              The page has only the beginning of {counted(cut, "long record")}. To export whole records, use{" "}
              <code>holdfast consume --json</code>.
            </p>
            <button type="button" className="danger" onClick={save}>
              Export anyway
            </button>
          </div>
        </Dialog>
      ) : null}
    </>
  );
}
