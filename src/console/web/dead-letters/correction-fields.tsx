import type { ResendRequest } from "../../dead-letter-shapes";
import { isBinary } from "../messages/field-text";
import { useStatus } from "../ui/status";
import { CONTROLS } from "./controls";
import type { Letter } from "./letter-details";

export type Correction = Pick<ResendRequest, "value" | "subject" | "raw">;

interface CorrectionFieldsProps {
  readonly letter: Letter;
  readonly correction: Correction;
  onChange(correction: Correction): void;
}

export function CorrectionFields({ letter, correction, onChange }: CorrectionFieldsProps) {
  const hasRegistry = (useStatus().data?.schemaRegistry ?? null) !== null;
  const original = editableValue(letter);
  if (original === null)
    return (
      <p className="small muted">
        To correct a binary or long value, add <code>--value-file FILE</code> to the command.
      </p>
    );
  const { value, subject, raw } = correction;
  return (
    <>
      <label className="check">
        <input
          type="checkbox"
          checked={value !== undefined}
          onChange={({ target }) => onChange(target.checked ? original : {})}
        />
        Correct the value
      </label>
      {value === undefined ? null : (
        <label className="field">
          <span>New value</span>
          <textarea
            className="mono"
            rows={4}
            spellCheck={false}
            value={value}
            onChange={({ target }) => onChange({ ...correction, value: target.value })}
          />
        </label>
      )}
      {value === undefined || !hasRegistry || raw ? null : (
        <label className="field">
          <span>{CONTROLS.subject}</span>
          <input
            value={subject ?? ""}
            placeholder="default: as in the record"
            onChange={({ target }) => onChange({ value, subject: target.value || undefined })}
          />
        </label>
      )}
      {value === undefined ? null : (
        <label className="check">
          <input
            type="checkbox"
            checked={raw === true}
            onChange={({ target }) => onChange({ value, raw: target.checked || undefined })}
          />
          {CONTROLS.raw}, without a schema or checks
        </label>
      )}
    </>
  );
}

function editableValue({ record: { value } }: Letter): Correction | null {
  if (value === null) return { value: "" };
  if (value.decoded === null) return value.cut || isBinary(value) ? null : { value: value.text ?? "" };
  const { json, cut } = value.decoded;
  return json === null || cut ? null : { value: json };
}
